using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Turns the relay's reports into problems of the node, a health check and metrics. The check is at
/// worst degraded, because restarting the application would not help.
/// </summary>
internal sealed class OutboxMonitor(DbOutbox outbox) : IHealthCheck
{
    private volatile OutboxBacklog _backlog = new([], []);
    private volatile DatabaseRefusal? _refusal;
    private IProblemRegistration? _problemSource;
    private long _published;
    private long _ageSeconds;

    /// <summary>Why the relay does not run; null if it does.</summary>
    public DatabaseRefusal? Refusal => _refusal;

    /// <summary>The jobs whose failures the health check reports; null before the start.</summary>
    public PackageJobs? Jobs { get; set; }

    private long Waiting => _backlog.Topics.Sum(topic => topic.Waiting);

    /// <summary>It does not grow between polls, because the rows may have been published.</summary>
    private long AgeSeconds => Interlocked.Read(ref _ageSeconds);

    public void CountPublished(int messages) => Interlocked.Add(ref _published, messages);

    public void ReportBacklog(OutboxBacklog backlog)
    {
        // No row has waited during the time that a test has skipped.
        var now = outbox.Clock.Now - (outbox.IsNodeless ? 0 : Clocks.AdvanceOf(outbox.Node));
        var ageSeconds = backlog.Topics.Where(topic => topic.Waiting > 0)
            .Select(topic => (now - topic.FirstDueAt) / 1000).Append(0).Max();
        Interlocked.Exchange(ref _ageSeconds, ageSeconds);
        _backlog = backlog;
    }

    /// <summary>Lets the node list and log the problems, until the result is disposed of.</summary>
    public IDisposable ReportProblemsTo(GossipNode node) =>
        _problemSource = node.AddProblemSource(FindProblems, hasOwnHealthCheck: true);

    public void ReportRefusal(DatabaseRefusal refusal)
    {
        _refusal = refusal;
        _problemSource?.Refresh();
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var problems = FindProblems().Concat(Jobs?.FindFailures() ?? [])
            .GroupBy(problem => problem.Code)
            .SelectMany(ofCode => ofCode.Take(OutboxBacklog.NamedMax))
            .Select(problem => $"{problem}").ToList();
        return Task.FromResult(new HealthCheckResult(
            problems.Count == 0 ? HealthStatus.Healthy : HealthStatus.Degraded,
            string.Join(
                ' ', Refusal is null ? [$"Waiting rows: {Waiting}.", .. problems] : problems)));
    }

    /// <summary>With the node as their scope, the metrics are served beside its own.</summary>
    public Meter CreateMeter()
    {
        var meter = new Meter(new MeterOptions(GossipNode.MeterName) { Scope = outbox.Node });
        var context = new KeyValuePair<string, object?>("context", outbox.Name);
        AddGauge("backlog", "Rows that are due and not yet deleted.", () => Waiting);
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

    public NodeProblem DescribeFailure(PackageJob job, Exception failure)
    {
        var state = $"cannot {job.Work}, and keeps trying. {OutboxLog.Describe(failure)}";
        var problem = Describe(
            NodeProblemCodes.OutboxFailed, state,
            "Check that the database is running and that its migrations are applied.");
        return job switch
        {
            { Name: InboxCleaner.JobName } => problem with
            {
                Code = OutboxProblemCodes.InboxCleanupFailed,
                Message = $"The inbox of {outbox.Name} {state}",
                Remedy = "Check that the database is running and lets the application delete them.",
            },
            { Topic: { } topic } => problem with
            {
                Topic = topic,
                Remedy = "The rows stay in the table until the cause is fixed.",
                Error = failure is GossipException or TimeoutException ? null : failure,
            },
            _ => problem with { Error = failure },
        };
    }

    private IEnumerable<NodeProblem> FindProblems()
    {
        if (Refusal is { } refusal)
        {
            yield return Describe(
                OutboxProblemCodes.Unsupported, refusal.Message,
                "It publishes nothing until you have fixed this and restarted the application.");
        }

        if (_backlog.Failures is { Count: > 0 } rows)
        {
            yield return Describe(
                OutboxProblemCodes.RowFailed,
                $"has rows that keep failing. {string.Join(' ', rows)}",
                "Fix the cause, or correct or delete these rows.");
        }

        if (outbox.Clock.DatabaseOffset is { } offset)
        {
            yield return Describe(
                OutboxProblemCodes.Clock,
                $"has a clock that is {Math.Abs(offset) / 1000} seconds "
                + $"{(offset > 0 ? "behind" : "ahead of")} that of its database. It follows the "
                + "database's clock.",
                "Run a time service on both machines.");
        }

        if (AgeSeconds >= outbox.Options.StuckAfter.TotalSeconds)
        {
            var ofPeers = _backlog.Topics.Sum(topic => topic.Unacknowledged) is > 0 and var count
                ? $" {count} row(s) are published, and wait only for peers "
                    + $"({GossipErrorCodes.AcksMissing})."
                : "";
            yield return Describe(
                OutboxProblemCodes.Stuck,
                $"is behind. The oldest row has waited for {AgeSeconds} seconds.{ofPeers}",
                ofPeers.Length == 0
                    ? "Look for errors in the logs of all instances, and check their database."
                    : "Look for errors in the logs of all instances, and check the peers that "
                        + "must acknowledge the messages.");
        }
    }

    private NodeProblem Describe(string code, string state, string remedy) =>
        new(code, $"The outbox of {outbox.Name} {state}", remedy) { Subject = outbox.Name };
}
