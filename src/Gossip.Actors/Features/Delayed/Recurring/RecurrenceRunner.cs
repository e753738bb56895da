using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>Decides when this node publishes a recurring message that it has declared.</summary>
internal sealed class RecurrenceRunner
{
    /// <summary>With more members, later ones share a turn, which costs only copies.</summary>
    private const int TurnsMax = 4;

    /// <summary>Enough for a member to publish an occurrence and to record it.</summary>
    private static readonly TimeSpan TurnLength = TimeSpan.FromSeconds(2);

    /// <summary>A process that has not run for this long, as in a suspend, was down.</summary>
    private static readonly TimeSpan DowntimeMin = TimeSpan.FromMinutes(1);

    /// <summary>An occurrence is overdue this long after the wait for absent members.</summary>
    private static readonly TimeSpan OverdueMargin = TimeSpan.FromMinutes(1);

    private readonly ScheduleParts _parts;
    private readonly Recurrence _declared;
    private readonly RecurrenceProgress _progress;
    private readonly OccurrencePublisher _publisher;
    private long _runningSinceUptime;
    private Pause? _lastDowntime;

    /// <summary>How far this node considers the occurrences done; 0 until it has a record.
    /// </summary>
    private long _through;

    /// <summary>When the node last saw progress, or had nothing to publish.</summary>
    private TimeSpan _punctualAt;

    /// <summary>Since when the node has waited for its turn.</summary>
    private TimeSpan? _allowedSince;

    /// <exception cref="GossipException">The message could not be published.</exception>
    public RecurrenceRunner(ScheduleParts parts, Recurrence declared, TopicName topic)
    {
        (_parts, _declared, Topic) = (parts, declared, topic);
        var clock = parts.Context.Clock.Judge();
        _runningSinceUptime = clock.Uptime;
        _punctualAt = clock.Reading.Elapsed;
        _lastDowntime = LastDowntime;
        _progress = new(declared, clock.Uptime);
        _publisher = new(parts, declared);

        // A type that is not registered must fail the start, and not the first night.
        _publisher.Serialize(declared.Cron.FindNext(clock.Now));
    }

    public TopicName Topic { get; }

    private string Subject => $"The recurring message '{_declared.Name}' of topic '{Topic}'";

    private Pause? LastDowntime => _parts.Context.Clock.Pauses.FindLast(DowntimeMin);

    public static TimeSpan OverdueAfter(GossipOptions options) =>
        ActionTerms.Shared(options.Times.CatchUpTimeout).WaitAlone + OverdueMargin;

    /// <summary>Returns null unless the message waits to be recorded or published.</summary>
    /// <param name="stored">The records, which can be newer than this runner's last look.</param>
    public PendingWork? FindPendingWork(List<RecurrenceStatus> stored)
    {
        var own = stored.Find(one => one.Topic == Topic && one.Record.Key == _progress.Key)?.Record;
        if (own is null || _through == 0)
        {
            return new(Topic, $"{Subject} has not been recorded yet.");
        }

        var clock = _parts.Context.Clock.Judge();
        var due = own.Next <= clock.Now ? own.Next : FindDue(clock);
        return due is null ? null : new(Topic, DescribeDue(due.Value));
    }

    public NodeProblem? FindProblem()
    {
        var clock = _parts.Context.Clock.Judge();
        if (clock.IsReliable && _progress.Current is { } record
            && RecurrenceProgress.IsAhead(record, clock))
        {
            return CreateProblem(
                $"{Subject} is not published, because a node has already reached "
                + $"{CronSchedule.FormatUtc(record.Through)}, which is in the future.",
                "Correct this node's clock. If it is right, run: "
                + ShellCommand.Format("gossip delayed cancel", [Topic.Value, record.Key]));
        }

        var since = new[] { _punctualAt, LastDowntime?.End ?? default }.Max();
        var isLate = clock.Reading.Elapsed - since > OverdueAfter(_parts.Context.Options);
        return isLate && FindDue(clock) is { } due
            ? CreateProblem(
                DescribeDue(due),
                "Look for another problem of this node, such as its clock or its store, and check "
                + "its members with: gossip peers")
            : null;
    }

    /// <summary>Publishes what is due if it may, and returns the time until the next try.</summary>
    public async Task<TimeSpan> TryPublishAsync(
        TopicRef topic, Values values, CancellationToken stop)
    {
        var isRead = await _progress.TryRefreshAsync(values, _parts.Context.Clock.Judge(), stop)
            .ConfigureAwait(false);
        if (!isRead || _progress.Current is not { } record)
        {
            return ScheduleRunner.HoldInterval;
        }

        var clock = _parts.Context.Clock.Judge();
        var runningSince = UpdateRunningSince(clock);
        var before = _through;
        _through = FindThrough(record, runningSince);
        var next = _declared.Cron.FindNext(_through);
        if (next > clock.Now || _through != before)
        {
            (_punctualAt, _allowedSince) = (clock.Reading.Elapsed, null);
        }

        if (next > clock.Now)
        {
            var left = Math.Min(next - clock.Now, ScheduleRunner.SleepMax.TotalMilliseconds);
            return TimeSpan.FromMilliseconds(left);
        }

        if (!RecurrenceProgress.IsTimeKnown(clock) || !HasTurn(topic, record)
            || !await IsStillCurrentAsync(topic, values, record, stop).ConfigureAwait(false))
        {
            return ScheduleRunner.HoldInterval;
        }

        var start = record with { Through = _through };
        var done = await _publisher.PublishDueAsync(topic, start, runningSince, clock.Now, stop)
            .ConfigureAwait(false);
        await done.WriteAsync(values, clock.Now, stop).ConfigureAwait(false);
        _through = done.Through;
        (_punctualAt, _allowedSince) = (_parts.Context.Now.Elapsed, null);
        return TimeSpan.Zero;
    }

    /// <summary>A node that has just started may have skipped what this one was holding back.
    /// </summary>
    private long FindThrough(RecurrenceRecord record, long runningSince)
    {
        var own = Math.Max(_through, runningSince);
        return _declared.Cron.FindNext(own) <= record.CompleteSince ? own : record.Through;
    }

    /// <summary>
    /// The members take turns, so that usually only one copy is stored. The one that wrote the
    /// record is first, unless another version of the message has a record too.
    /// </summary>
    private bool HasTurn(TopicRef topic, RecurrenceRecord record)
    {
        var verdict = _parts.JudgeDueMessages(topic, preparesLater: true);
        if (!verdict.Allows(ActionTerms.Shared(verdict.Patience)))
        {
            return false;
        }

        var self = _parts.Node.Did;
        var first = _progress.HasOtherVersion(verdict.Situation.Clock) ? null : record.Author;
        var members = verdict.Situation.Copies.Select(copy => copy.Did).Append(self)
            .Union(verdict.Situation.RunningSeats.Select(seat => seat.Member))
            .OrderBy(member => ($"{member}" != first, member)).ToList();
        var turn = Math.Min(members.IndexOf(self), TurnsMax);
        var now = verdict.Situation.Now;

        // The record may have been read just before the comparison that has opened the gate.
        var waited = now - _allowedSince;
        _allowedSince ??= now;
        return waited >= turn * TurnLength;
    }

    /// <summary>Another seat may have published the occurrence without telling this node.
    /// </summary>
    private async Task<bool> IsStillCurrentAsync(
        TopicRef topic, Values values, RecurrenceRecord record, CancellationToken stop) =>
        await _parts.PrepareDueMessagesAsync(topic, stop).ConfigureAwait(false)
        && await _progress.TryRefreshAsync(values, _parts.Context.Clock.Judge(), stop)
            .ConfigureAwait(false)
        && _progress.Current == record
        && _parts.JudgeDueMessages(topic) is var verdict
        && verdict.Allows(ActionTerms.Shared(verdict.Patience));

    private long UpdateRunningSince(ClockVerdict clock)
    {
        if (LastDowntime is { } downtime && downtime != _lastDowntime)
        {
            _lastDowntime = downtime;
            _runningSinceUptime = (long)downtime.End.TotalMilliseconds + clock.Advance;
            _allowedSince = null;
        }

        return clock.TimeAt(_runningSinceUptime);
    }

    private long? FindDue(ClockVerdict clock)
    {
        var through = _through == 0 ? clock.TimeAt(_runningSinceUptime) : _through;
        var next = _declared.Cron.FindNext(Math.Max(through, _publisher.UnconfirmedThrough));
        return next <= clock.Now ? next : null;
    }

    private string DescribeDue(long due) =>
        $"{Subject} has been due since {CronSchedule.FormatUtc(due)}.";

    private NodeProblem CreateProblem(string message, string remedy) =>
        new(NodeProblemCodes.RecurringOverdue, message, remedy)
        {
            Topic = Topic.Value,
            Subject = _declared.Name,
            Area = ProblemArea.Topic,
        };
}
