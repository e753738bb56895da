using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Actors;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Turns the relay's reports into a health check and metrics, and logs each failure once. The check
/// is at worst degraded, because restarting the application would not help.
/// </summary>
internal sealed class OutboxMonitor(Outbox outbox) : IHealthCheck
{
    private readonly ConcurrentDictionary<string, string> _topicFailures = new();
    private volatile OutboxBacklog _backlog = new([], []);
    private volatile string? _pollFailure;
    private long _published;
    private long _ageSeconds;

    private long Waiting => _backlog.Topics.Sum(topic => topic.Waiting);

    /// <summary>It does not grow between polls, because the rows may have been published.</summary>
    private long AgeSeconds => Interlocked.Read(ref _ageSeconds);

    public void CountPublished(int messages) => Interlocked.Add(ref _published, messages);

    public void ReportBacklog(OutboxBacklog backlog)
    {
        var ageSeconds = backlog.Topics.Where(topic => topic.Waiting > 0)
            .Select(topic => (outbox.Now - topic.FirstDueAt) / 1000).Append(0).Max();
        Interlocked.Exchange(ref _ageSeconds, ageSeconds);
        _backlog = backlog;
        _pollFailure = null;
    }

    public void ReportPollFailure(Exception failure)
    {
        if (_pollFailure is null)
        {
            outbox.Logger.PollFailed(outbox.Name, failure);
        }

        _pollFailure = OutboxLog.Describe(failure);
    }

    public void ReportTopicFailure(string topic, Exception failure)
    {
        var reason = OutboxLog.Describe(failure);
        if (_topicFailures.GetValueOrDefault(topic) != reason)
        {
            var unexpected = failure is GossipException or TimeoutException ? null : failure;
            outbox.Logger.TopicFailed(outbox.Name, topic, reason, unexpected);
        }

        _topicFailures[topic] = reason;
    }

    public void ClearTopicFailure(string topic) => _topicFailures.TryRemove(topic, out _);

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<string> problems = [.. _backlog.Failures];
        problems.AddRange(_topicFailures.Take(OutboxBacklog.NamedMax)
            .Select(topic => $"The rows for '{topic.Key}' are waiting: {topic.Value}"));
        if (_pollFailure is { } failure)
        {
            problems.Add($"The table cannot be read: {failure}");
        }

        if (AgeSeconds >= outbox.Options.StuckAfter.TotalSeconds)
        {
            problems.Add($"The oldest row has waited for {AgeSeconds} seconds.");
        }

        return Task.FromResult(new HealthCheckResult(
            problems.Count == 0 ? HealthStatus.Healthy : HealthStatus.Degraded,
            string.Join(' ', problems.Prepend($"Waiting rows: {Waiting}."))));
    }

    /// <summary>With the node as their scope, the metrics are served beside its own.</summary>
    public Meter CreateMeter()
    {
        var meter = new Meter(new MeterOptions(GossipNode.MeterName) { Scope = outbox.Node });
        var context = new KeyValuePair<string, object?>("context", outbox.Name);
        AddGauge("backlog", "Rows that are due and not yet published.", () => Waiting);
        AddGauge("age.seconds", "How long the oldest row has been due.", () => AgeSeconds);
        AddGauge("delayed", "Rows that are not yet due.", () => Sum(topic => topic.Delayed));
        AddGauge("failing", "Rows that keep failing.", () => Sum(topic => topic.Failing));
        meter.CreateObservableCounter(
            "gossip.outbox.published",
            () => new Measurement<long>(Interlocked.Read(ref _published), context),
            description: "Rows that this instance has published and deleted.");
        return meter;

        long Sum(Func<OutboxBacklog.Topic, int> rows) => _backlog.Topics.Sum(rows);

        void AddGauge(string name, string help, Func<long> read) => meter.CreateObservableGauge(
            $"gossip.outbox.{name}", () => new Measurement<long>(read(), context), null, help);
    }
}
