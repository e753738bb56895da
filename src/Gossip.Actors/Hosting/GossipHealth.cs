using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Two health checks. <c>gossip</c> is unhealthy while the node is not ready, and degraded while it
/// has a problem. Its data is the lag of the consumers. <c>gossip-caught-up</c> is degraded while a
/// topic is not current, or has not been synchronized with each connected member.
/// </summary>
internal static class GossipHealth
{
    private static readonly (string Name, string[] Tags, Check Run)[] Checks =
    [
        ("gossip", ["gossip", "ready"], IsReadyAsync),
        ("gossip-caught-up", ["gossip"], IsCaughtUpAsync),
    ];

    private delegate Task<HealthCheckResult> Check(GossipNode node, CancellationToken stop);

    public static void AddTo(IHealthChecksBuilder health)
    {
        foreach (var (name, tags, check) in Checks)
        {
            health.Add(new(
                name,
                services => new Registered(services.GetRequiredService<HostedGossip>(), check),
                null,
                tags));
        }
    }

    public static AkkaConfigurationBuilder AddTo(AkkaConfigurationBuilder akka)
    {
        foreach (var (name, tags, check) in Checks)
        {
            akka.WithHealthCheck(
                name,
                (system, _, stop) => RunAsync(HostedGossip.In(system), check, stop),
                tags: tags);
        }

        return akka;
    }

    private static async Task<HealthCheckResult> RunAsync(
        HostedGossip hosted, Check check, CancellationToken stop)
    {
        try
        {
            return await check(hosted.Node, stop).ConfigureAwait(false);
        }
        catch (GossipException e)
        {
            return HealthCheckResult.Unhealthy(e.Message);
        }
    }

    private static async Task<HealthCheckResult> IsReadyAsync(
        GossipNode node, CancellationToken stop)
    {
        using var deadline = node.Readiness.CreateProbeDeadline();
        var reasons = await node.Readiness.ProbeAsync(deadline.Token, stop).ConfigureAwait(false);
        if (!reasons.IsEmpty)
        {
            return HealthCheckResult.Unhealthy(string.Join("; ", reasons));
        }

        var problems = node.Problems.Read().Where(problem => !problem.HasOwnHealthCheck);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        Dictionary<string, object>? lags = null;
        try
        {
            lags = await ReadLagsAsync(node, either.Token).ObserveFailure().WaitAsync(either.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The lags do not decide the result, and the probe must be answered.
        }

        return string.Join(' ', ProblemText.Describe(problems)) is { Length: > 0 } text
            ? HealthCheckResult.Degraded(node.MakeReadable(text), data: lags)
            : HealthCheckResult.Healthy(data: lags);
    }

    private static async Task<Dictionary<string, object>> ReadLagsAsync(
        GossipNode node, CancellationToken stop)
    {
        var lags = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var actor in node.Actors())
        {
            lags[$"actor-lag:{actor.Topic}:{actor.Name}"] = actor.Lag;
        }

        var subscriptions = await node.AllSubscriptionsAsync(stop).ConfigureAwait(false);
        foreach (var subscription in subscriptions)
        {
            lags[$"subscription-lag:{subscription.Topic}:{subscription.Name}"] = subscription.Lag;
        }

        foreach (var (kind, topic, name, backlog) in
            await node.BacklogsAsync(subscriptions, stop).ConfigureAwait(false))
        {
            lags[$"{kind}-lag-messages:{topic}:{name}"] = backlog.Messages;
            lags[$"{kind}-lag-seconds:{topic}:{name}"] = backlog.Seconds;
        }

        return lags;
    }

    private static Task<HealthCheckResult> IsCaughtUpAsync(GossipNode node, CancellationToken stop)
    {
        var unsynced = node.Conditions.DescribeUnsynced();
        return Task.FromResult(unsynced.IsEmpty
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded(string.Join(' ', unsynced)));
    }

    private sealed class Registered(HostedGossip hosted, Check check) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default) =>
            RunAsync(hosted, check, cancellationToken);
    }
}
