using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Runtime;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Delayed;

/// <summary>Publishes the delayed messages of one topic when they are due.</summary>
internal sealed partial class ScheduleRunner(
    GossipNode node, NodeFacts facts, SchedulePermissions permissions, MessageIdLocks locks,
    TopicRef topic, Values values)
{
    /// <summary>Soon enough after a repair, and rare enough to cost nothing until then.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>So many messages share their commits and their wait for a peer.</summary>
    private const int BatchMax = 1024;

    /// <summary>A timer does not notice that the clock was set, or that the machine slept.
    /// </summary>
    private const long SleepMillisecondsMax = 1000;

    /// <summary>The wait is short, because it delays the next messages.</summary>
    private static readonly PublishOptions WithPeer =
        new() { Acks = Acks.Peers(1), AcksTimeout = TimeSpan.FromSeconds(1) };

    private readonly TopicId _schedules = CompanionTopics.SchedulesOf(topic.Id).Id;
    private readonly ScheduleQueue _queue = new(node.Did);

    /// <summary>
    /// Describes the schedules that cannot be published, each of which is logged; null if there are
    /// none.
    /// </summary>
    public NodeProblem? Problem => _queue.FindFailures() is var (count, id, reason)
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

    private long Now => node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs until the schedules can no longer be read.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        // Overdue messages keep their order only if all are known before the first is published.
        foreach (var value in await values.ListAsync(cancellationToken: stop).ConfigureAwait(false))
        {
            _queue.Set(new(value));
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
                _queue.Remove(id);
            }
            else
            {
                _queue.Set(new(current));
            }
        }
    }

    private async Task PublishWhenDueAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var changed = _queue.NextChange;
            var left = _queue.NextTurn - Now;
            if (left <= 0)
            {
                // What is still to arrive may cancel a schedule, or show that it was published.
                await node.Conditions.WaitWhileAsync(_schedules, report => report.IsSyncing, stop)
                    .ConfigureAwait(false);
                await PublishDueAsync(stop).ConfigureAwait(false);
                continue;
            }

            var sleep = left is null
                ? Timeout.InfiniteTimeSpan
                : TimeSpan.FromMilliseconds(Math.Min(left.Value, SleepMillisecondsMax));
            await changed.WaitAsync(sleep, node.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PublishDueAsync(CancellationToken stop)
    {
        var turns = _queue.FindDue(Now, BatchMax);
        UInt128[] hashes = [.. turns.Select(turn => IdentifiedMessage.HashOf(topic.Id, turn.Id))];
        using var held = await locks.AcquireAsync(hashes, stop).ConfigureAwait(false);
        List<Schedule> due = [];
        foreach (var turn in turns)
        {
            // The queue follows the topic with a delay, so it may lack a cancellation.
            var value = await values.GetAsync(turn.Id, stop).ConfigureAwait(false);
            var schedule = value is null ? null : new Schedule(value);
            if (schedule is null || !turn.IsFor(schedule))
            {
                _queue.Remove(turn.Id, turn.Equals);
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

        await PublishAndDeleteAsync(due, stop).ConfigureAwait(false);
    }

    private string? RefusalOf(Schedule schedule) =>
        schedule.DueAt is null ? "The schedule has no valid due time."
        : permissions.MayWrite(topic, schedule.Author)
            ? SchedulePermissions.RefusalOf(topic, schedule.Message)
        : $"The scheduling node {schedule.Author} may no longer write to the topic.";

    private async Task PublishAndDeleteAsync(List<Schedule> due, CancellationToken stop)
    {
        try
        {
            // If a peer got only the deletion, the message would be lost with this node's disk.
            var options = facts.ComparisonsOf(_schedules).IsEmpty ? null : WithPeer;
            await node.PublishBatchAsync(
                topic.Name.Value, due.Select(schedule => schedule.ToOutgoing()), options, stop)
                .ConfigureAwait(false);
            await values.WriteAsync(
                due.Select(schedule => schedule.CreateDeletion()),
                PublishOptions.ForSchedules, stop).ConfigureAwait(false);
            due.ForEach(
                schedule => _queue.Remove(schedule.MessageId, turn => turn.IsFor(schedule)));
        }
        catch (AcknowledgementException)
        {
            // They are published, so their ids make the next attempt only wait again.
            due.ForEach(schedule => Postpone(schedule, failure: null));
        }
        catch (GossipException e) when (e.Code != GossipErrorCodes.Stopped)
        {
            if (due is [var only])
            {
                Postpone(only, e.Message);
                return;
            }

            // One invalid message must not hold back the others.
            foreach (var schedule in due)
            {
                await PublishAndDeleteAsync([schedule], stop).ConfigureAwait(false);
            }
        }
    }

    private void Postpone(Schedule schedule, string? failure)
    {
        if (_queue.Postpone(schedule, Now + (long)RetryInterval.TotalMilliseconds, failure))
        {
            LogFailure(node.Logger, schedule.MessageId, topic.Name, failure!);
        }
    }

    [LoggerMessage(950, LogLevel.Warning,
        "The delayed message '{id}' cannot be published to topic '{topic}'. The node keeps trying "
        + "until it succeeds or the message is canceled. {reason}")]
    private static partial void LogFailure(
        ILogger logger, string id, TopicName topic, string reason);
}
