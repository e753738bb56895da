namespace Gossip.NodeSimulation;

/// <summary>
/// A node holds due messages back while it knows that it lacks writes, doubts its clock or has lost
/// its members. With seats, it waits for no member.
/// </summary>
internal sealed class RestraintCheck(DelaysFeature delays)
{
    /// <summary>A node need not notice a pause of three seconds.</summary>
    private static readonly TimeSpan NoticedPause = TimeSpan.FromSeconds(5);

    private static readonly Situation Waited =
        new("delays: a node published after it had waited for its members");

    private World World => delays.World;

    public void Check(DelayedPublication publication)
    {
        // With such a disk, the node may have decided at any time since the message became due.
        var mayHaveWaited = World.Accidents.Include(
            FaultKinds.SlowDisk | FaultKinds.StoreFailure, publication.By.Machine,
            publication.At - DueWaits.Own);
        var states = mayHaveWaited
            ? publication.By.History.Since(FindEarliestDueTime(publication.Message))
            : publication.States;

        // A node that catches up between two samples may publish at once.
        var before = states.FindAll(state => state.At < publication.At);
        if (before.Count > 0 && states.Take(before.Count + 1).All(state => state.LacksWrites))
        {
            delays.Fail("published-while-behind", $"{publication}, while it lacked writes.");
        }

        if (mayHaveWaited)
        {
            return;
        }

        // A starting node can publish before the first sample, and meet a wrong clock afterward.
        if (!publication.IsOwn && publication.States[0].At <= publication.At
            && publication.States.All(state => state.Clock.Status.IsInDoubt))
        {
            delays.Fail("taken-over-in-doubt", $"{publication}, while it doubted its clock.");
        }

        // What a node knew of its connections before a pause is out of date.
        var resumedAt = FindResumption(publication);
        var current = publication.States.SkipLast(1).Where(state => state.At > resumedAt);
        if (current.Append(publication.States[^1]).All(state => state.IsAlone)
            && KnowsMembers(publication.By) && World.Database is null)
        {
            CheckWait(publication, resumedAt);
        }
    }

    /// <summary>Returns the end of the last long pause that began before the message was due.
    /// </summary>
    private TimeSpan FindResumption(DelayedPublication publication) => World.Accidents.All
        .Where(accident => accident.Kind is FaultKinds.Pause or FaultKinds.Suspend
            && accident.Involves(publication.By.Machine)
            && accident.From > publication.By.Instance.CreatedAt
            && accident.From < FindEarliestDueTime(publication.Message)
            && accident.Until - accident.From > NoticedPause && accident.Until <= publication.At)
        .Max(accident => accident.Until) ?? TimeSpan.MinValue;

    private TimeSpan FindEarliestDueTime(DelayedMessage message) =>
        World.Accidents.Include(FaultKinds.Clock) ? message.Attempts[0].At : message.DueAt;

    private bool KnowsMembers(ScheduleHolder node) => delays.Holders
        .Where(node.SharesDiskWith)
        .Any(holder => holder.History.Samples.Exists(sample => !sample.IsAlone));

    private void CheckWait(DelayedPublication publication, TimeSpan resumedAt)
    {
        var node = publication.By;
        var contactAt = node.History.Samples.FindLast(sample => !sample.IsAlone)?.At
            ?? node.Instance.CreatedAt;
        var isNew = publication.Message.Attempts.Exists(
            call => call.Holder == node && (call.AcknowledgedAt ?? World.Now) >= contactAt);
        if (isNew || delays.Holders.Exists(other => HasShutDownSince(other, contactAt))
            || WasCutAtOnce(node, contactAt))
        {
            return;
        }

        World.Ledger.Count(Waited);
        var waited = World.Now - (resumedAt > contactAt ? resumedAt : contactAt);
        if (waited < (publication.IsOwn ? DueWaits.Own : DueWaits.TakeOver))
        {
            delays.Fail(
                "no-wait-alone", $"{publication}, after at most {waited.TotalSeconds:F3} s alone.");
        }
    }

    /// <summary>A connection that ends before its comparison does not restart the wait.</summary>
    private bool WasCutAtOnce(ScheduleHolder node, TimeSpan contactAt) =>
        node.History.Samples.FindLast(sample => sample.IsAlone && sample.At < contactAt) is { } last
        && World.Accidents.All.Any(
            accident => accident.From >= last.At && accident.From <= last.At + 1.Seconds());

    private static bool HasShutDownSince(ScheduleHolder holder, TimeSpan time) =>
        holder.Instance.Stopping.IsCancellationRequested
        && !(holder.Instance.ExitedAt < time - DueWaits.Own);
}
