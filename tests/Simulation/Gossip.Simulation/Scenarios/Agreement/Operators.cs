using Gossip.Actors.Protocol.Access;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Takes the steps that the documentation leaves to an operator, when the members do not agree by
/// themselves. Each step is counted, and is taken only in the situation that it is meant for.
/// </summary>
internal sealed class Operators(AgreementWorld world)
{
    /// <summary>Takes the least harmful step that applies, if any does.</summary>
    public void Help(FinalState state)
    {
        if (!ConfirmMembers(state) && !InviteNewKeys(state) && !SkipDestroyed(state)
            && state.Members.Any(IsIncomplete)
            && state.Members.FirstOrDefault(m => m.Did.Equals(state.Rights.Owner)) is { } owner)
        {
            RepairEntities(state, owner);
        }
    }

    private bool ConfirmMembers(FinalState state)
    {
        var unconfirmed = (
            from node in state.Members
            from member in world.PolicyAt(node)!.Members
            where member.IsUnconfirmed && state.Rights.Readers.Allow(member.Did)
            select (Node: node, member.Did)).Distinct().ToList();
        foreach (var (node, key) in unconfirmed)
        {
            node.Govern(world.Topic, new PolicyCommand.Confirm(key));
            Note(Occurrence.MemberConfirmed, node);
        }

        return unconfirmed.Count > 0;
    }

    /// <summary>
    /// Two nodes that rotated their keys while they could not reach each other are strangers, to
    /// whom neither may show the topic. Without a member between them, the owner invites the
    /// new key. That is also the only way to tell a former owner that knows no member's key.
    /// </summary>
    private bool InviteNewKeys(FinalState state)
    {
        bool Knows(SimulatedNode node, SimulatedNode other) =>
            state.At(node).Permissions is var rights
            && (rights.Readers.Allow(other.Did) || rights.Replaced.Contains(other.Did));
        bool IsUntold(SimulatedNode node) => node.Did.Equals(state.At(node).Permissions.Owner)
            && !state.Members.Any(member => Knows(node, member));
        var strangers = (
            from owner in state.Members
            where owner.Did.Equals(state.Rights.Owner) && world.HasRotated(owner)
            from member in state.Members.Union(world.Cluster.Nodes.Where(IsUntold))
            where world.HasRotated(member) && !Knows(owner, member) && !Knows(member, owner)
            select (owner, member)).Take(1).ToList();
        foreach (var (owner, member) in strangers)
        {
            Govern(owner, PolicyChanges.Invite(member));
            Note(Occurrence.RotatedKeyInvited, owner);
        }

        return strangers.Count > 0;
    }

    /// <summary>Skips entries that others wait for, where a restore has left no copy.</summary>
    private bool SkipDestroyed(FinalState state)
    {
        var skips = (
            from node in state.Members
            let blocked = world.Keepers[node.Number].Delivery!.Blocked
            from entry in world.Written
            let log = state.At(node).Logs.GetValueOrDefault(entry.Header.Log)
            where world.Restored.Count > 0 && !entry.Header.IsPolicy && !state.IsWithdrawn(entry)
                && !state.HasReachedMember(entry)
                && (log?.Gaps.Contains(entry.Header.Seq) is true
                    || blocked.Any(waiting => waiting.WaitsFor == entry.Dot))
            select (Node: node, entry.Dot)).ToList();
        foreach (var (node, dot) in skips)
        {
            node.Skip(world.Topic, dot);
            Note(Occurrence.DestroyedEntrySkipped, node);
        }

        return skips.Count > 0;
    }

    private void RepairEntities(FinalState state, SimulatedNode owner)
    {
        var keeper = world.Keepers[owner.Number];
        var checkpointer = state.Rights.Checkpointer is { } key ? world.NodeOf(key) : owner;
        var complete = state.Members.Where(member => !IsIncomplete(member))
            .FirstOrDefault(member => state.Rights.WritesUnder(member.Did) is not null);
        if (!Has(Occurrence.CheckpointAccepted) && keeper.TryAccept())
        {
            Note(Occurrence.CheckpointAccepted, owner);
        }
        else if (complete is not null && !Has(Occurrence.CheckpointerReplaced)
            && state.Members.All(m => !m.Did.Equals(state.Rights.Checkpointer) || IsIncomplete(m))
            && (complete != owner || state.Rights.Checkpointer is not null
                || !world.PolicyAt(owner)!.IsCheckpointer))
        {
            ReplaceCheckpointer(owner, checkpointer, complete);
        }
        else if (world.Occurred.GetValueOrDefault(Occurrence.MissingEventsSkipped) < 2)
        {
            keeper.SkipMissing();
            Note(Occurrence.MissingEventsSkipped, owner);
        }
    }

    /// <summary>Names a member that still has all events, or checkpoints with them.</summary>
    private void ReplaceCheckpointer(SimulatedNode owner, SimulatedNode old, SimulatedNode next)
    {
        if (old != owner)
        {
            Govern(owner, new PolicyCommand.Revoke(old.Did));
            Govern(owner, PolicyChanges.Invite(old));
        }

        Govern(owner, PolicyChanges.Invite(next) with { Checkpoints = true });
        Note(Occurrence.CheckpointerReplaced, owner);
    }

    private void Govern(SimulatedNode owner, PolicyCommand command)
    {
        owner.Govern(world.Topic, command);
        world.Cluster.RunFor(TimeSpan.FromMilliseconds(100));
    }

    private bool IsIncomplete(SimulatedNode node) => world.Entities[node.Number].IsIncomplete;

    private bool Has(Occurrence step) => world.Occurred.ContainsKey(step);

    private void Note(Occurrence step, SimulatedNode node)
    {
        world.Count(step);
        world.Operations.Add(new($"# The operator of node {node.Number}: {step}"));
    }
}
