namespace Gossip.NodeSimulation;

/// <summary>Checks which occurrences of a recurring message are published and handled.</summary>
internal sealed class OccurrenceChecks(RecurringFeature feature)
{
    private const FaultKinds Restarts = FaultKinds.Stop | FaultKinds.Kill;

    private static readonly Situation Missed =
        new("recurring: an occurrence was published that all instances had missed");

    private readonly SortedDictionary<TimeSpan, string> _keys = [];
    private readonly HashSet<TimeSpan> _handled = [];

    public TimeSpan HealedAt { get; set; }

    private World World => feature.World;

    private bool HasRightClocks => !World.Accidents.Include(FaultKinds.Clock);

    public void CheckPublication(TimeSpan at, string key)
    {
        if (!_keys.TryAdd(at, key))
        {
            FailIf(_keys[at] != key, "keys-differ", at, "has two idempotency keys");
            return;
        }

        var tolerance = HasRightClocks ? TimeSpan.Zero : ClockBelief.Tolerance;
        var isEarly = at > World.Now + tolerance && !World.Clocks.MayBeTrustedWrongly;
        FailIf(isEarly, "early", at, "was published early");
        if (!HasRightClocks)
        {
            return;
        }

        var declarers = FindDeclarers(at).Where(instance => instance.CreatedAt <= at).ToList();
        var wasMissed = declarers.TrueForAll(instance => instance.ExitedAt < at);
        World.Ledger.Count(Missed, wasMissed);
        FailIf(declarers is [], "undeclared", at, "precedes its expression");
        FailIf(wasMissed && feature.MaxMissed == 0, "not-skipped", at, "was missed");
    }

    /// <summary>After other faults, a group may repeat any message.</summary>
    public void CheckHandling(TimeSpan at)
    {
        var mayRepeat = World.Accidents.Include(~FaultKinds.Stop) || World.IsFinished;
        FailIf(!_handled.Add(at) && !mayRepeat, "repeated", at, "was handled twice");
    }

    public IEnumerable<Finding> FindUnmet()
    {
        if (!_handled.Any(at => at >= HealedAt && at <= World.Now))
        {
            yield return feature.Describe("stalled", "No occurrence has followed the faults.");
        }

        var seconds = Enumerable.Range(1, (int)HealedAt.TotalSeconds).Select(n => n.Seconds());
        foreach (var at in seconds.Where(at => !_handled.Contains(at) && IsOwed(at)))
        {
            yield return feature.Describe("lost", $"The occurrence at {at} was not handled.");
        }
    }

    private bool IsOwed(TimeSpan at) =>
        HasRightClocks && !World.Accidents.Include(FaultKinds.DiskLoss)
        && (_keys.ContainsKey(at) || FindDeclarers(at).Any(instance => HasRunSince(instance, at))
            || IsOwedAfterDowntime(at));

    private bool HasRunSince(Instance instance, TimeSpan at) =>
        instance.IsServing && feature.StartedAt[instance] < at
        && !World.Accidents.Include(FaultKinds.Pause | FaultKinds.Suspend, instance.Machine, at);

    /// <summary>Whether it is among the latest that the last instance to start can have missed.
    /// </summary>
    private bool IsOwedAfterDowntime(TimeSpan at)
    {
        var period = feature.Declarations[0].Period;
        return !World.Accidents.Include(~Restarts) && feature.Declarations[^1].Period == period
            && FindDeclarers(at).Any() && _keys.Keys.Any(earlier => earlier + period.Seconds() < at)
            && at + (feature.MaxMissed * period).Seconds() > feature.StartedAt.Values.Max();
    }

    private IEnumerable<Instance> FindDeclarers(TimeSpan at) => feature.Declarations
        .Where(declared => (long)at.TotalSeconds % declared.Period == 0)
        .Select(declared => declared.Instance);

    private void FailIf(bool hasFailed, string check, TimeSpan at, string text)
    {
        if (hasFailed)
        {
            feature.Fail(check, $"The occurrence at {at} {text}.");
        }
    }
}
