using Gossip.Actors.Features.Delayed.Rules;
using Microsoft.Extensions.Logging;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Features.Delayed;

/// <summary>Publishes the delayed messages of one topic when they are due.</summary>
internal sealed partial class ScheduleRunner(
    ScheduleParts parts, TopicRef topic, Values values, ScheduleQueue queue)
{
    /// <summary>Soon enough after a repair, and rare enough to cost nothing until then.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>So many messages share their commits and their wait for a peer.</summary>
    private const int BatchMax = 1024;

    /// <summary>A timer does not notice that the clock was set, or that the machine slept.
    /// </summary>
    public static readonly TimeSpan SleepMax = TimeSpan.FromSeconds(1);

    /// <summary>How often a due message that may not be published yet is checked again.</summary>
    public static readonly TimeSpan HoldInterval = TimeSpan.FromMilliseconds(100);

    private readonly GossipNode _node = parts.Node;
    private readonly ScheduleGate _gate = new(parts.Node.Did);

    /// <summary>
    /// Describes the schedules that cannot be published, each of which is logged; null if there are
    /// none.
    /// </summary>
    public NodeProblem? Problem => queue.FindFailures() is var (count, id, reason)
        ? new(
            NodeProblemCodes.DelayedMessageFailed,
            $"Topic '{topic.Name}' has delayed messages that this node cannot publish ({count}). "
            + reason,
            "To give up the first, run: "
            + ShellCommand.Format("gossip delayed cancel", [topic.Name.Value, id]))
        {
            Topic = topic.Name.Value,
            Area = ProblemArea.Topic,
            StartLevel = LogLevel.None,
        }
        : null;

    /// <summary>Runs until the schedules can no longer be read.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        // Overdue messages keep their order only if all are known before the first is published.
        var stored = await values.ListAsync(cancellationToken: stop).ConfigureAwait(false);
        queue.KeepOnly(stored.Select(value => value.Key).ToHashSet());
        foreach (var value in stored)
        {
            queue.Set(new Schedule(value).Terms, parts.Context.Clock.Judge());
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] loops = [WatchAsync(ended.Token), PublishWhenDueAsync(ended.Token)];
        var first = await Task.WhenAny(loops).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var (id, current) in values.WatchAsync("", stop).ConfigureAwait(false))
        {
            if (current is null)
            {
                queue.Remove(id);
            }
            else
            {
                queue.Set(new Schedule(current).Terms, parts.Context.Clock.Judge());
            }
        }
    }

    private async Task PublishWhenDueAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var changed = queue.NextChange;
            var sleep = await TryPublishAsync(stop).ConfigureAwait(false);
            await changed.WaitAsync(sleep, _node.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Publishes one batch if it may, and returns the time until the next try.</summary>
    private async Task<TimeSpan> TryPublishAsync(CancellationToken stop)
    {
        var clock = parts.Context.Clock.Judge();
        queue.FollowClock(clock);
        if (queue.TakeMisdated(BatchMax) is [_, ..] misdated)
        {
            await CorrectAsync(misdated, stop).ConfigureAwait(false);
            return TimeSpan.Zero;
        }

        var left = queue.NextTurn - clock.Reading.Elapsed.TotalMilliseconds;
        if (left is null or > 0)
        {
            return left is null ? Timeout.InfiniteTimeSpan
                : left < SleepMax.TotalMilliseconds
                    ? TimeSpan.FromMilliseconds(Math.Ceiling(left.Value))
                : SleepMax;
        }

        var verdict = parts.JudgeDueMessages(topic, preparesLater: true);
        var isAllowed = _gate.CreateFilter(verdict);
        var turns = verdict.Hold == ActionHold.None
            ? queue.FindDue(clock.Reading.Elapsed, isAllowed, BatchMax)
            : [];

        // These were due before the catch-up begins, so it brings every timely cancellation.
        if (turns.Length == 0
            || !await parts.PrepareDueMessagesAsync(topic, stop).ConfigureAwait(false))
        {
            return HoldInterval;
        }

        var resumedAt = verdict.Situation.Contact.ResumedAt;
        if (!await TryPublishDueAsync(turns, resumedAt, stop).ConfigureAwait(false))
        {
            // One invalid message must not hold back the others.
            foreach (var turn in turns)
            {
                await TryPublishDueAsync([turn], resumedAt, stop).ConfigureAwait(false);
            }
        }

        return TimeSpan.Zero;
    }

    /// <summary>Stores own schedules again, after this node's clock was set.</summary>
    private async Task CorrectAsync(
        List<(ScheduleTerms Terms, long DueAt)> misdated, CancellationToken stop)
    {
        using var held = await LockAsync(misdated.Select(m => m.Terms), stop).ConfigureAwait(false);
        List<LatestWrite> writes = [];
        foreach (var (terms, dueAt) in misdated)
        {
            if (await FindAsync(terms, stop).ConfigureAwait(false) is { } schedule)
            {
                writes.Add(schedule.CreateRewrite(shift: dueAt - terms.DueAt!.Value));
            }
        }

        await values.WriteAsync(writes, PublishOptions.ForSchedules, stop).ConfigureAwait(false);
    }

    /// <summary>Returns false if several messages have failed together.</summary>
    private async Task<bool> TryPublishDueAsync(
        ScheduleTurn[] turns, TimeSpan resumedAt, CancellationToken stop)
    {
        using var held = await LockAsync(turns.Select(t => t.Terms), stop).ConfigureAwait(false);
        List<Schedule> due = [];
        foreach (var turn in turns)
        {
            if (await FindAsync(turn.Terms, stop).ConfigureAwait(false) is not { } schedule)
            {
                // The queue is about to learn what has replaced it.
                queue.Postpone(turn.Terms, parts.Context.Now.Elapsed + RetryInterval, null);
            }
            else if (RefusalOf(schedule) is { } reason)
            {
                Postpone(schedule, reason);
            }
            else
            {
                due.Add(schedule);
            }
        }

        // The node may have been paused, or have found a fork, while it read the schedules.
        var verdict = parts.JudgeDueMessages(topic);
        var isCurrent = verdict.Situation.Contact.ResumedAt == resumedAt
            && turns.All(_gate.CreateFilter(verdict));
        return !isCurrent || await TryPublishAndDeleteAsync(due, stop).ConfigureAwait(false);
    }

    private async Task<IDisposable> LockAsync(
        IEnumerable<ScheduleTerms> schedules, CancellationToken stop) => await parts.Locks
        .AcquireAsync([.. schedules.Select(s => IdentifiedMessage.HashOf(topic.Id, s.Id))], stop)
        .ConfigureAwait(false);

    /// <summary>The queue follows the topic with a delay, so it may lack a cancellation.</summary>
    private async Task<Schedule?> FindAsync(ScheduleTerms terms, CancellationToken stop) =>
        await values.GetAsync(terms.Id, stop).ConfigureAwait(false) is { } value
        && new Schedule(value) is var schedule && schedule.Terms == terms
            ? schedule
            : null;

    private string? RefusalOf(Schedule schedule) =>
        schedule.DueAt is null ? "The schedule has no valid due time."
        : parts.Permissions.MaySchedule(topic, schedule)
            ? SchedulePermissions.RefusalOf(topic, schedule.Message)
        : $"The scheduling node {schedule.Author} may no longer write to the topic.";

    private async Task<bool> TryPublishAndDeleteAsync(List<Schedule> due, CancellationToken stop)
    {
        try
        {
            var options = parts.ChooseAcks(topic.Id) with { IsPaced = true };
            await _node.PublishBatchAsync(
                topic.Name.Value, due.Select(schedule => schedule.ToOutgoing()), options, stop)
                .ConfigureAwait(false);
            await values.WriteAsync(
                due.Select(schedule => schedule.CreateDeletion()),
                PublishOptions.ForSchedules, stop).ConfigureAwait(false);
            due.ForEach(schedule => queue.Remove(schedule.Name, schedule.Terms));
        }
        catch (AcknowledgementException)
        {
            // They are published, so their ids make the next attempt only wait again.
            due.ForEach(schedule => Postpone(schedule, failure: null));
        }
        catch (GossipException e) when (e.Code != GossipErrorCodes.Stopped)
        {
            if (due is not [var only])
            {
                return false;
            }

            Postpone(only, e.Message);
        }

        return true;
    }

    private void Postpone(Schedule schedule, string? failure)
    {
        if (queue.Postpone(schedule.Terms, parts.Context.Now.Elapsed + RetryInterval, failure))
        {
            LogFailure(_node.Logger, schedule.Name, topic.Name, failure!);
        }
    }

    [LoggerMessage(950, LogLevel.Warning,
        "The delayed message '{id}' cannot be published to topic '{topic}'. The node keeps trying "
        + "until it succeeds or the message is canceled. {reason}")]
    private static partial void LogFailure(
        ILogger logger, string id, TopicName topic, string reason);
}
