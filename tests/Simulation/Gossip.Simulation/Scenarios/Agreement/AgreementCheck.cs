using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// The invariant: all members have equal rights, entries, erasures and entity states, and nothing
/// that was acknowledged is lost without a cause that the documentation names.
/// </summary>
internal sealed class AgreementCheck(AgreementWorld world, FinalState state)
{
    private readonly AgreementReport _names = new(world);

    private IEnumerable<(Operation Operation, Entry Entry)> Acknowledged =>
        world.Operations.SelectMany(operation => operation.Entries.Select(e => (operation, e)));

    /// <summary>The first rule that is broken, and after a colon how; null if none is.</summary>
    public string? FindProblem() =>
        new[] { Rights(), Ownership(), Entries(), Delivery(), Losses(), Erasures(), Entities() }
            .SelectMany(problems => problems).FirstOrDefault();

    private IEnumerable<string> Rights()
    {
        var expected = _names.Of(state.Rights);
        return
            from member in state.Members
            where _names.Of(state.At(member).Permissions) != expected
            select $"rights differ: node {member.Number} does not have {expected}";
    }

    /// <summary>The rules of succession, stated without the code that computes rights.</summary>
    private IEnumerable<string> Ownership()
    {
        foreach (var node in world.Cluster.Nodes.Except(state.Members))
        {
            if (state.Members.Count > 0 && node.Did.Equals(state.At(node).Permissions.Owner))
            {
                yield return $"a former owner is not told: node {node.Number}";
            }
        }

        foreach (var (operation, entry) in Acknowledged)
        {
            if (entry.Header.Log.Invitation == InvitationId.None && state.HasReachedMember(entry)
                && entry.Header.Statement is null
                && PolicyEntry.Of(entry).Change is PolicyChange.Revocation revocation
                && state.Rights.SuccessionOf(revocation.Author) is { Appointer.Role: null } seat
                && revocation.Admissions.Contains(seat.Invitation))
            {
                yield return $"the founder's revocation of a successor is void: {operation.Line}";
            }
        }
    }

    private IEnumerable<string> Entries()
    {
        var roots = state.Members.Select(m => LogDigest.Root(state.At(m).Durable.Values));
        if (roots.Distinct().Count() > 1)
        {
            yield return "roots differ";
        }

        foreach (var entry in world.Written.Where(e => state.Members.Any(m => Holds(m, e))))
        {
            foreach (var member in state.Members)
            {
                // A cut lowers a floor again, but peers may have trimmed what lies below it too.
                var log = state.At(member).Logs.GetValueOrDefault(entry.Header.Log);
                var isTrimmed = entry.Header.Seq < log?.Floor
                    || (HasTrimmed(member, entry) && log!.Lost.Contains(entry.Header.Seq));
                if (Holds(member, entry) ? !state.Counts(entry) : state.Counts(entry) && !isTrimmed)
                {
                    yield return $"entries differ: node {member.Number}, {_names.Of(entry.Dot)}";
                }
            }
        }
    }

    private IEnumerable<string> Delivery()
    {
        foreach (var member in state.Members)
        {
            foreach (var (entry, dependency) in member.Record.Deliveries[world.Topic.Id].Blocked)
            {
                yield return $"an entry waits for ever: node {member.Number}, "
                    + $"{_names.Of(entry)} for {_names.Of(dependency)}";
            }

            var delivered = member.Delivered(world.Topic).ToHashSet();
            foreach (var entry in world.Written.Where(e => !e.Header.IsPolicy))
            {
                var isDue = Holds(member, entry)
                    && entry.Header.Seq >= state.At(member).Logs[entry.Header.Log].FloorMax;
                if (delivered.Contains(entry) ? !state.Counts(entry) : isDue)
                {
                    yield return $"deliveries differ: node {member.Number}, {_names.Of(entry.Dot)}";
                }
            }
        }
    }

    private IEnumerable<string> Losses()
    {
        foreach (var (operation, entry) in Acknowledged)
        {
            var author = operation.Node!;
            var hasCause = state.IsPastClosure(entry) ? world.Restored.Contains(author)
                : state.IsWithdrawn(entry) ? MayBeWithdrawn(entry.Header.Log.Invitation, author)
                : !state.HasReachedMember(entry)
                    ? world.Restored.Contains(author) || !state.Members.Contains(author)
                : state.Members.Any(m => Holds(m, entry) || HasTrimmed(m, entry));
            if (!hasCause)
            {
                yield return $"an acknowledged entry is lost: {operation.Line}";
            }
        }
    }

    private IEnumerable<string> Erasures()
    {
        var erased = Acknowledged
            .Where(a => a.Operation.Target is not null && state.Counts(a.Entry)
                && !IsForkedBelowFloors(a.Entry))
            .Select(a => a.Operation.Target!).ToHashSet();
        foreach (var entry in world.Written)
        {
            var copies = state.Members.Where(member => Holds(member, entry))
                .Select(member => member.Find(entry.Id)!.IsErased).Distinct().ToArray();
            if (copies.Length > 1)
            {
                yield return $"erasures differ: {_names.Of(entry.Dot)}";
            }
            else if (copies is [false] && erased.Contains(entry))
            {
                yield return $"an acknowledged erasure is lost: {_names.Of(entry.Dot)}";
            }
        }
    }

    private IEnumerable<string> Entities()
    {
        var regions = state.Members.Select(member => world.Entities[member.Number])
            .Where(region => region.IsAttached).ToArray();
        var states = regions.Select(region => region.Show()).ToArray();
        if (regions.FirstOrDefault(region => region.Problem is not null) is { } failed)
        {
            yield return $"entities are unusable: {failed.Problem}";
        }

        if (states.Distinct().Count() > 1)
        {
            yield return "entity states differ";
        }

        foreach (var (operation, entry) in Acknowledged)
        {
            var mustApply = state.Counts(entry)
                && !world.Operations.Any(other => entry.Equals(other.Target))
                && !IsGivenUp(entry) && !IsForkedBelowFloors(entry);
            if (operation.Kind == Occurrence.Commanded && states is [var text, ..]
                && text.Count(operation.Label!) is var times
                && (times > 1 || (times == 0 && mustApply)))
            {
                yield return $"an event is not applied once: {operation.Line}";
            }
        }
    }

    /// <summary>
    /// Whether somebody revoked or deposed the author, or a key on whose grant its right depends,
    /// or a restore took that grant back.
    /// </summary>
    private bool MayBeWithdrawn(InvitationId invitation, SimulatedNode holder)
    {
        var isFounders = invitation == InvitationId.None
            || invitation == state.Rights.OwnersAdmission;
        if (isFounders)
        {
            return state.Rights.Appointed.Any(a => a.Role == PolicyRole.Successor && a.MayAct)
                || (world.Restored.Contains(holder) && world.HasRotated(holder));
        }

        var grant = world.EntryOf(invitation.Id).Header.Log;
        var granter = world.NodeOf(grant.Author);
        return world.Restored.Contains(granter) || world.Restored.Contains(holder)
            || world.Operations.Any(o => o.Kind == Occurrence.Revoked && o.Subject == holder)
            || world.Operations.Any(o => o.Kind == Occurrence.TakenOver && o.Node != holder
                && o.Owner is { } deposed && world.NodeOf(deposed) == holder)
            || MayBeWithdrawn(grant.Invitation, granter);
    }

    /// <summary>
    /// Whether the owner had to give the event up: a successor whose take-over became void and the
    /// owner have each deleted events that only their own checkpoint has, and states cannot be
    /// merged.
    /// </summary>
    private bool IsGivenUp(Entry entry) =>
        world.Occurred.ContainsKey(Occurrence.MissingEventsSkipped)
        && state.Members.Any(member => !Holds(member, entry))
        && Acknowledged.Any(a => a.Operation.Kind == Occurrence.TakenOver
            && state.Rights.SuccessionOf(a.Operation.Node!.Did) is null);

    /// <summary>Whether it contradicts an entry that retention had removed from every peer.
    /// </summary>
    private bool IsForkedBelowFloors(Entry entry) =>
        state.IsPastFork(entry) && !state.Members.All(member => Holds(member, entry));

    private bool Holds(SimulatedNode node, Entry entry) =>
        state.At(node).Logs.GetValueOrDefault(entry.Header.Log)?.Holds(entry.Header.Seq) is true
        && node.Find(entry.Id) is not null;

    private bool HasTrimmed(SimulatedNode node, Entry entry) =>
        entry.Header.Seq < state.At(node).Logs.GetValueOrDefault(entry.Header.Log)?.FloorMax;
}
