namespace Gossip.NodeSimulation;

/// <summary>Checks that each message is finally published, canceled or still waiting.</summary>
internal sealed class DelayAudit(DelaysFeature delays)
{
    /// <summary>A run does not wait for longer delays.</summary>
    private static readonly TimeSpan AwaitedDelayMax = TimeSpan.FromMinutes(2);

    /// <summary>Even a node that takes a schedule over is no later than this.</summary>
    private static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(5);

    private static readonly Situation DueOnFullDisk =
        new("delays: a schedule was due while its node's disk was full");

    private readonly Dictionary<Machine, Holdings> _nodes = [];

    private World World => delays.World;

    public void Record(ScheduleHolder holder, HashSet<DelayedMessage> published) =>
        _nodes[holder.Machine] = new(published, [.. holder.Waiting.Values]);

    public IEnumerable<Finding> FindUnmet() =>
        from message in delays.Caller.Messages.Values
        from node in _nodes
        let finding = node.Value.Waiting.Contains(message)
            ? JudgeWaiting(node.Key, message)
            : JudgeNotWaiting(node.Key, message)
        where finding is not null
        select finding;

    public void CheckHistory()
    {
        foreach (var message in delays.Caller.Messages.Values.Where(m => m.IsAcknowledged))
        {
            CheckPunctuality(message);
            CheckIndependence(message);
            World.Ledger.Count(DueOnFullDisk, World.Accidents.All.Any(
                accident => accident.Kind == FaultKinds.FullDisk
                    && accident.Involves(message.Attempts[0].Holder.Machine)
                    && accident.From < message.DueAt && message.DueAt < accident.Until));
        }
    }

    private Finding? JudgeWaiting(Machine machine, DelayedMessage message)
    {
        if (delays.Caller.FindCancellations(message).Find(
            call => !HasLostDisk(call.Holder.Machine, call.At)) is { } cancellation)
        {
            return delays.Describe(
                "canceled-still-waits", $"{machine} lists {message} after {cancellation}.");
        }

        var isAwaited = message.Delay <= AwaitedDelayMax
            && message.SchedulingErrors.Max() <= ClockBelief.Tolerance;
        return isAwaited ? delays.Describe("overdue", $"{machine} still lists {message}.") : null;
    }

    private Finding? JudgeNotWaiting(Machine machine, DelayedMessage message)
    {
        if (_nodes[machine].Published.Contains(message))
        {
            return null;
        }

        var text = $"{machine} neither delivers nor lists {message}.";
        var isElsewhere = _nodes.Values.Any(
            other => other.Published.Contains(message) || other.Waiting.Contains(message));
        return IsOwed(message) ? delays.Describe("lost", text)
            : isElsewhere ? delays.Describe("diverged", text)
            : null;
    }

    private bool IsOwed(DelayedMessage message) => message.IsAcknowledged
        && !delays.Caller.FindRivals(message).Any()
        && !World.Copies.WasDestroyed(message.Marker)
        && !(message.Publication is { } publication && MayHaveLostAllCopies(publication));

    /// <summary>The schedule is deleted once a peer has the message, or at once without peers.
    /// </summary>
    private bool MayHaveLostAllCopies(DelayedPublication publication)
    {
        var copies = publication.States.Exists(state => state.IsAlone) ? 1 : 2;
        return HasLostDisk(publication.By.Machine, publication.At)
            && CountLostDisks(publication.At) >= copies;
    }

    private void CheckPunctuality(DelayedMessage message)
    {
        // A node without members has nobody to wait for when it wakes.
        var sleeps = World.Accidents.All.Where(
            accident => World.Machines.Count == 1 && accident.Kind == FaultKinds.Suspend).ToList();
        var awakeAt = sleeps.Max(sleep => (TimeSpan?)(sleep.Until ?? World.Now));
        var dueAt = message.Attempts[^1].At + message.Delay;
        var deadline = (awakeAt > dueAt ? awakeAt.Value : dueAt) + LatenessMax;
        var isUndisturbed = World.Accidents.All.Except(sleeps).All(other => other.From > deadline)
            && delays.Caller.FindRivals(message).All(call => call.At > deadline);
        if (isUndisturbed && (message.ReadAt ?? World.Now) > deadline)
        {
            delays.Fail("late", $"{message} was not published by {deadline.TotalSeconds:F3}.");
        }
    }

    /// <summary>An instance with a seat publishes its own messages whatever the others do.
    /// </summary>
    private void CheckIndependence(DelayedMessage message)
    {
        if (message.Attempts is not [{ AcknowledgedAt: { } storedAt } call])
        {
            return;
        }

        var since = message.DueAt - DueWaits.Own;
        var deadline = storedAt + message.Delay + CatchUpPromise.LatenessMax;
        if ((message.ReadAt ?? World.Now) > deadline
            && World.CatchUps.HasWorked(call.Holder.Instance, since, deadline)
            && !World.Accidents.All.Any(one => one.Kind == FaultKinds.Clock && one.From < deadline)
            && delays.Caller.FindRivals(message).All(rival => rival.At > deadline))
        {
            delays.Fail(
                "late-in-seat", $"{call.Holder} had not published {message} at {deadline}.");
        }
    }

    private int CountLostDisks(TimeSpan since) =>
        delays.Machines.Count(machine => HasLostDisk(machine, since));

    private bool HasLostDisk(Machine machine, TimeSpan since) =>
        World.Accidents.Include(FaultKinds.DiskLoss, machine, since);

    private sealed record Holdings(
        HashSet<DelayedMessage> Published, HashSet<DelayedMessage> Waiting);
}
