using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.NodeSimulation;

/// <summary>Checks which occurrences of a recurring message are published and handled.</summary>
internal sealed class OccurrenceChecks(RecurringFeature feature, string name)
{
    private const FaultKinds Restarts = FaultKinds.Stop | FaultKinds.Kill;

    /// <summary>Just less than the pause after which an instance counts as having been down.
    /// </summary>
    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(55);

    /// <summary>Covers the search for a dead connection, and the turns of the members.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(30);

    private static readonly Situation Missed =
        new("recurring: an occurrence was published that all instances had missed");

    private readonly SortedDictionary<TimeSpan, string> _keys = [];
    private readonly HashSet<TimeSpan> _handled = [];

    public string Name => name;

    public List<Declaration> Declarations { get; } = [];

    private World World => feature.World;

    private bool HasRightClocks => !World.Accidents.Include(FaultKinds.Clock);

    private bool CanOwe => HasRightClocks && !World.Accidents.Include(FaultKinds.DiskLoss);

    public void RecordAcceptance(Instance instance)
    {
        if (FindDeclaration(instance) is { } declared)
        {
            declared.AcceptedAt = World.Now;
            instance.Start(() => WatchAsync(declared));
        }
    }

    public void CheckPublication(Instance reader, TimeSpan at, Message<string> message)
    {
        FindDeclaration(reader)?.Received.Add(at);
        if (!_keys.TryAdd(at, message.IdempotencyKey))
        {
            FailIf(_keys[at] != message.IdempotencyKey, "keys-differ", at, "has two keys");
            return;
        }

        var id = $"{name}@{EventLoop.Origin + at:s}Z";
        FailIf(message.MessageId != id, "wrong-id", at, $"has the id '{message.MessageId}'");
        feature.CheckLabels(message, name, name);
        var tolerance = HasRightClocks ? TimeSpan.Zero : ClockBelief.Tolerance;
        var isEarly = at > World.Now + tolerance && !World.Clocks.MayBeTrustedWrongly;
        FailIf(isEarly, "early", at, "was published early");
        if (!HasRightClocks)
        {
            return;
        }

        var earlier = FindDeclarers(at).FindAll(declared => declared.BeganAt <= at);
        World.Ledger.Count(Missed, earlier.TrueForAll(one => one.Instance.ExitedAt < at));
        FailIf(earlier is [], "undeclared", at, "precedes its expression");

        // A copy of a withdrawn message has a later time.
        var publishedAt = message.Time - EventLoop.Origin;
        var hasPublisher = World.Accidents.Include(FaultKinds.Fork) || FindDeclarers(at).Exists(
            one => !(one.Instance.ExitedAt < publishedAt) && at + one.MissedSpan >= one.BeganAt);
        FailIf(!hasPublisher, "not-skipped", at, "is not among the latest that were missed");
    }

    /// <summary>After other faults, a group may repeat a message.</summary>
    public void CheckHandling(TimeSpan at)
    {
        var harmless = FaultKinds.Stop | World.Separations.FindOvercome(at);
        var mayRepeat = !CanOwe || World.IsFinished
            || World.Accidents.Include(~harmless, since: at - Accidents.Aftermath);
        FailIf(!_handled.Add(at) && !mayRepeat, "repeated", at, "was handled twice");
    }

    public IEnumerable<Finding> FindUnmet()
    {
        if (Declarations.Exists(one => one.Instance.IsServing && one.AcceptedAt is not null)
            && !_handled.Any(at => at >= feature.HealedAt && at <= World.Now))
        {
            yield return feature.Describe("stalled", $"No {name} has followed the faults.");
        }

        foreach (var at in ListSeconds(feature.HealedAt).Except(_handled).Where(IsOwed))
        {
            yield return feature.Describe("lost", $"The {name} at {at} was not handled.");
        }
    }

    private static IEnumerable<TimeSpan> ListSeconds(TimeSpan until) =>
        Enumerable.Range(1, Math.Max(0, (int)until.TotalSeconds)).Select(n => n.Seconds());

    /// <summary>
    /// Each side of a partition gets all occurrences, after the manual's waits. Seats know what the
    /// other side has published, and do not publish it again.
    /// </summary>
    private async Task WatchAsync(Declaration declared)
    {
        var (instance, accidents) = (declared.Instance, World.Accidents);
        while (instance.IsServing && CanOwe)
        {
            var isAlone = instance.Node.ConnectedPeersOf(feature.Name).Count == 0;
            declared.AloneAt = isAlone ? World.Now : declared.AloneAt;
            var changedAt = accidents.FindLastChange();
            var wait = accidents.Kinds == FaultKinds.None ? 3.Seconds()
                : Margin + (declared.AloneAt > changedAt ? DueWaits.TakeOver : DueWaits.Own);
            var isHindered = accidents.Include(FaultKinds.Delay, since: changedAt)
                || accidents.Include(FaultKinds.Hindrance, instance.Machine, changedAt);
            var isApart = World.Database is not null
                && accidents.Include(FaultKinds.Partition, since: changedAt);
            IEnumerable<TimeSpan> published = isApart ? _keys.Keys : declared.Received;
            foreach (var at in ListSeconds(World.Now - wait).Except(published))
            {
                var isOwed = at > changedAt && declared.Matches(at) && HasRunSince(declared, at);
                FailIf(isOwed && !isHindered, "late", at, $"has not reached {instance} in {wait}");
            }

            await instance.DelayAsync(2.Seconds());
        }
    }

    private bool IsOwed(TimeSpan at) => CanOwe && (_keys.ContainsKey(at)
        || FindDeclarers(at).Exists(one => HasRunSince(one, at)) || IsOwedAfterDowntime(at));

    private bool HasRunSince(Declaration declared, TimeSpan at) =>
        declared.Instance.IsServing && declared.AcceptedAt < at && !HasSlept(declared, at);

    private bool HasSlept(Declaration declared, TimeSpan since) => Downtime < World.Accidents.All
        .Where(accident => accident.Kind is FaultKinds.Pause or FaultKinds.Suspend
            && accident.Involves(declared.Instance.Machine) && !(accident.Until < since))
        .Aggregate(TimeSpan.Zero, (sum, pause) => sum + (pause.Until ?? World.Now) - pause.From);

    /// <summary>Whether it is among the latest that the last instance to start can have missed.
    /// </summary>
    private bool IsOwedAfterDowntime(TimeSpan at)
    {
        if (Declarations is not [var first, .., var last] || first.Period != last.Period)
        {
            return false;
        }

        // After other faults, the instance may lack the record of the earlier occurrences.
        var hasRecord = !World.Accidents.Include(~Restarts)
            || Declarations.TrueForAll(one => one.Instance.Store == last.Instance.Store);
        return hasRecord && last.Matches(at) && !HasSlept(last, at)
            && _keys.Keys.Any(earlier => earlier + last.Period.Seconds() < at)
            && at + last.MissedSpan > Declarations.Max(one => one.AcceptedAt);
    }

    private Declaration? FindDeclaration(Instance instance) =>
        Declarations.Find(declared => declared.Instance == instance);

    private List<Declaration> FindDeclarers(TimeSpan at) =>
        Declarations.FindAll(declared => declared.Matches(at));

    private void FailIf(bool hasFailed, string check, TimeSpan at, string text)
    {
        if (hasFailed)
        {
            feature.Fail(check, $"The {name} at {at} {text}.");
        }
    }
}
