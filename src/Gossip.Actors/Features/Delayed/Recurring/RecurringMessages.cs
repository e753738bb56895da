using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>
/// Runs the recurring messages that this node declares, and deletes the records of those that no
/// node declares any more. Thread-safe.
/// </summary>
internal sealed partial class RecurringMessages(ScheduleParts parts, ScheduleTopics schedules)
    : ITopicConsumer
{
    /// <summary>Long enough for a service that is switched off for some weeks.</summary>
    private const int UndeclaredDaysMax = 30;

    /// <summary>Enough to show the interval of a schedule.</summary>
    private const int LoggedTimes = 3;

    /// <summary>It also gives a starting application the time to declare its messages.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(5);

    private readonly GossipNode _node = parts.Node;
    private readonly long _startUptime = parts.Context.Clock.Judge().Uptime;
    private readonly ConcurrentQueue<RecurrenceRunner> _runners = new();
    private readonly ConcurrentDictionary<(TopicName Topic, string Name), bool> _declared = new();

    public IEnumerable<string> DescribeUses(TopicName topic) =>
        from declared in _declared.Keys
        where declared.Topic == topic
        select $"declaring the recurring message '{declared.Name}'";

    public void Start()
    {
        _node.AddProblemSource(
            () => _runners.Select(runner => runner.FindProblem()).OfType<NodeProblem>());
        _node.Jobs.Start(new(
            "recurring-records", "The node cannot delete unused recurring messages", SweepAsync)
        {
            Area = ProblemArea.Topic,
            FirstDelay = SweepInterval,
            Interval = SweepInterval,
            IsExpected = e => e is GossipException { Code: GossipErrorCodes.TopicUnknown },
        });
    }

    /// <exception cref="GossipException">options-invalid, or an error of a publish.</exception>
    public async Task DeclareAsync(Recurrence declared, CancellationToken stop)
    {
        _node.Options.RequireStore("A recurring message of the topic", declared.Topic);
        var topic = await _node.UseAsync(declared.Topic, stop).ConfigureAwait(false);
        var runner = new RecurrenceRunner(parts, declared, topic);
        await schedules.OpenAsync(_node.GetTopic(topic)).AbandonOn(stop).ConfigureAwait(false);
        if (!_declared.TryAdd((topic, declared.Name), true))
        {
            throw Recurrence.Refuse(
                declared.Name, $"This node already has one with that name for topic '{topic}'.");
        }

        _runners.Enqueue(runner);
        LogSchedule(declared, topic);
        _node.Jobs.Start(new(
            "recurring-message",
            $"The node cannot publish the recurring message '{declared.Name}' of topic '{topic}'",
            token => RunOnceAsync(runner, token))
        {
            Topic = topic.Value,
            Owner = declared.Name,
            Area = ProblemArea.Topic,
            Interval = TimeSpan.Zero,
            RetryDelay = ScheduleRunner.SleepMax,

            // If one of these lasts, the message becomes overdue.
            IsExpected = e => e is GossipException
            {
                Code: GossipErrorCodes.AcksMissing or GossipErrorCodes.PolicyMissing,
            },
        });
    }

    public async Task<List<PendingWork>> FindPendingWorkAsync(CancellationToken stop)
    {
        var stored = _runners.IsEmpty ? [] : await ListAsync(null, stop).ConfigureAwait(false);
        return [.. _runners.Select(one => one.FindPendingWork(stored)).OfType<PendingWork>()];
    }

    /// <summary>Lists the records of a topic or, if that is null, of all topics.</summary>
    public async Task<List<RecurrenceStatus>> ListAsync(TopicId? only, CancellationToken stop)
    {
        var overdueAfter = RecurrenceRunner.OverdueAfter(_node.Options).TotalMilliseconds;
        var now = parts.Context.Now.UnixMilliseconds;
        List<RecurrenceStatus> found = [];
        foreach (var topic in schedules.Sources.Where(source => only is null || source.Id == only))
        {
            var values = await schedules.OpenAsync(topic).ConfigureAwait(false);
            var records =
                await RecurrenceRecord.ReadAsync(values, null, stop).ConfigureAwait(false);
            found.AddRange(records.Select(record => new RecurrenceStatus(
                topic.Name, record,
                _declared.ContainsKey((topic.Name, record.Name)),
                now - record.Next > overdueAfter)));
        }

        return found;
    }

    /// <summary>Counts the days of the records that this node does not declare.</summary>
    public async Task SweepAsync(CancellationToken stop)
    {
        var all = await ListAsync(only: null, stop).ConfigureAwait(false);
        foreach (var undeclared in all.Where(status => !status.IsDeclaredHere))
        {
            await AgeAsync(_node.GetTopic(undeclared.Topic), undeclared.Record, stop)
                .ConfigureAwait(false);
        }
    }

    /// <summary>A downtime counts as one day, because its missed messages are still owed.</summary>
    private async Task AgeAsync(TopicRef topic, RecurrenceRecord record, CancellationToken stop)
    {
        var clock = parts.Context.Clock.Judge();
        var age = (clock.Now - record.WrittenAt) / TimeSpan.MillisecondsPerDay;
        if (age < 1 || (parts.JudgeDueMessages(topic) is var verdict
            && !verdict.Allows(ActionTerms.Shared(verdict.Patience))))
        {
            return;
        }

        var awake = clock.Uptime - _startUptime
            - (long)parts.Context.Clock.Suspended.TotalMilliseconds;
        var days = record.UndeclaredDays + Math.Clamp(awake / TimeSpan.MillisecondsPerDay, 1, age);
        var values = await schedules.OpenAsync(topic).ConfigureAwait(false);
        if (days < UndeclaredDaysMax)
        {
            await (record with { UndeclaredDays = days }).WriteAsync(values, clock.Now, stop)
                .ConfigureAwait(false);
            return;
        }

        await record.DeleteAsync(values, stop).ConfigureAwait(false);
        LogDeleted(_node.Logger, record.Name, topic.Name, days);
    }

    private async Task RunOnceAsync(RecurrenceRunner runner, CancellationToken stop)
    {
        var topic = _node.GetTopic(runner.Topic);
        parts.Permissions.ThrowUnlessWriter(topic, _node.Did);
        var values = await schedules.OpenAsync(topic).ConfigureAwait(false);
        var sleep = await runner.TryPublishAsync(topic, values, stop).ConfigureAwait(false);
        await Task.Delay(sleep, _node.Time, stop).ConfigureAwait(false);
    }

    private void LogSchedule(Recurrence declared, TopicName topic)
    {
        var cron = declared.Cron;
        var times = cron.DescribeNext(parts.Context.Now.UnixMilliseconds, LoggedTimes);
        LogDeclared(_node.Logger, declared.Name, topic, cron.Expression, cron.ZoneName, times);
    }

    [LoggerMessage(955, LogLevel.Information,
        "The recurring message '{name}' of topic '{topic}' has the schedule '{cron}' in the time "
        + "zone {zone}. Its next times are {times}.")]
    private static partial void LogDeclared(
        ILogger logger, string name, TopicName topic, string cron, string zone, string times);

    [LoggerMessage(953, LogLevel.Information,
        "The record of the recurring message '{name}' of topic '{topic}' was deleted, because no "
        + "instance has declared it for {days} days.")]
    private static partial void LogDeleted(ILogger logger, string name, TopicName topic, long days);
}
