namespace Gossip.NodeSimulation;

/// <summary>
/// A message that was canceled or replaced is published only if that reaches the node too late.
/// The name of a finding says how the node could have known.
/// </summary>
internal sealed class CancellationCheck(DelaysFeature delays)
{
    /// <summary>A node need not notice a pause of three seconds, and a publish can wait for two.
    /// </summary>
    private static readonly TimeSpan Notice = TimeSpan.FromSeconds(5);

    /// <summary>A member that could not answer may need this long to share its topics again.
    /// </summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(20);

    private static readonly Situation TooLate =
        new("delays: a cancellation could not reach the publishing node");

    private World World => delays.World;

    public void Check(DelayedPublication publication)
    {
        var (message, node) = (publication.Message, publication.By);
        var cancellations = delays.Caller.FindCancellations(message);
        if (cancellations.Find(call => call.AcknowledgedAt < publication.At) is not { } first)
        {
            return;
        }

        // Withdrawn entries do not replicate, so a new node cannot know of a cancellation there.
        if (World.Accidents.Include(FaultKinds.Replacement, node.Machine, first.At)
            && message.RelistedBy is [_, ..] && !message.RelistedBy.Exists(node.SharesDiskWith))
        {
            return;
        }

        var text = $"{publication}, although {first} had ended it";
        if (FindRelisting(publication) is { } relisting)
        {
            delays.Fail(
                "canceled-published.undone",
                $"{text}. {relisting} had stored that, and then listed the message again.");
            return;
        }

        if (World.CatchUps.Applies
            && cancellations.Exists(call => call.AcknowledgedAt < publication.EarliestDueAt))
        {
            delays.Fail("canceled-published.committed", $"{text} before it was due.");
            return;
        }

        var informed = FindInformed(publication, cancellations);
        var source = informed.Find(node.SharesDiskWith)
            ?? informed.Find(other => CouldAsk(publication, other));
        if (source is null)
        {
            World.Ledger.Count(TooLate);
            return;
        }

        var hadFullDisk = World.Accidents.Include(FaultKinds.FullDisk, node.Machine, first.At);
        var circumstance = source.SharesDiskWith(node) ? "stored"
            : hadFullDisk ? "after-full-disk"
            : World.Database is null ? "connected"
            : "other-seat";
        delays.Fail($"canceled-published.{circumstance}", $"{text}, and {source} had stored that.");
    }

    /// <summary>Finds the node or a connected member, if it has taken a removal back.</summary>
    private static ScheduleHolder? FindRelisting(DelayedPublication publication) =>
        publication.Message.RelistedBy.Find(holder => holder.SharesDiskWith(publication.By)
            || (holder.Instance.Store.IsCurrent
                && publication.States[^1].Members.Contains(holder.Did)));

    /// <summary>Lists the instances that had stored the end of the schedule in good time.</summary>
    private static List<ScheduleHolder> FindInformed(
        DelayedPublication publication, List<DelayCall> cancellations)
    {
        var (message, deadline) = (publication.Message, publication.At - Notice);
        var callers =
            from call in cancellations
            where call.AcknowledgedAt < deadline
            select call.Holder;
        var receivers =
            from removal in message.Removals
            where removal.At < deadline && message.Attempts is [_]
            select removal.Holder;
        return [.. callers, .. receivers];
    }

    private bool CouldAsk(DelayedPublication publication, ScheduleHolder other)
    {
        var (own, since) = (publication.By.Machine, publication.At - Aftermath);
        if (World.Database is not null)
        {
            return World.CatchUps.Applies
                && !World.Accidents.Include(FaultKinds.SlowDisk, own, since);
        }

        var isConnected = publication.States[^1].Members.Contains(other.Did)
            && other.Machine.Serving?.Store == other.Instance.Store;
        var wasCut = World.Accidents.All.Any(accident => accident.Kind == FaultKinds.Partition
            && accident.Involves(own) && accident.Involves(other.Machine)
            && (accident.Until ?? World.Now) >= publication.At - Notice);
        var wasSlow = World.Accidents.Include(FaultKinds.Delay | FaultKinds.SlowDisk, own, since);
        var wasUnable = World.Accidents.Include(
            ~(FaultKinds.Partition | FaultKinds.Clock), other.Machine, since);
        return isConnected && !wasCut && !wasSlow && !wasUnable;
    }
}
