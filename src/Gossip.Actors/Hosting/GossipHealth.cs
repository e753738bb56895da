using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Two health checks. <c>gossip</c>: whether the node accepts publishes, tested by a write to the
/// store; degraded if peers cannot connect to it, an event of an entity failed, or a consumer is
/// stuck. Its data is the lag of each topic actor and durable subscription.
/// <c>gossip-caught-up</c>: whether it has been equal with each connected peer since that
/// connected; otherwise degraded. Healthy without peers, unless it has just started and expects
/// some.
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
        var reasons = await node.CheckAsync(stop).ConfigureAwait(false);
        if (!reasons.IsEmpty)
        {
            return HealthCheckResult.Unhealthy(string.Join("; ", reasons));
        }

        var status = node.Status();
        string?[] faults = [status.NotListening, node.EntityFault, status.ConsumerFault];
        var lags = new Dictionary<string, object>(StringComparer.Ordinal);
        foreach (var actor in node.Actors())
        {
            lags[$"actor-lag:{actor.Topic}:{actor.Name}"] = actor.Lag;
        }

        foreach (var subscription in await node.AllSubscriptionsAsync(stop).ConfigureAwait(false))
        {
            lags[$"subscription-lag:{subscription.Topic}:{subscription.Name}"] = subscription.Lag;
        }

        return string.Join(' ', faults.OfType<string>()) is { Length: > 0 } fault
            ? HealthCheckResult.Degraded(fault, data: lags)
            : HealthCheckResult.Healthy(data: lags);
    }

    private static Task<HealthCheckResult> IsCaughtUpAsync(GossipNode node, CancellationToken stop)
    {
        // A topic learns of a peer only after the connection is made. The wait for the first one
        // is limited, because the node may be the first of its cluster or alone in a topic.
        var status = node.Status();
        var expectsPeers = (node.Options.Bootstrap.Count > 0 || status.PeersConnected > 0)
            && status.UptimeMilliseconds < node.Options.Times.KeyRecoveryTimeout.TotalMilliseconds;
        var behind = string.Join(
            ", ",
            from open in node.NotCaughtUp
            where open.Peers > 0 || expectsPeers
            select open.Peers > 0 ? $"{open.Topic} with {open.Peers}" : $"{open.Topic} with any");
        return Task.FromResult(behind.Length == 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Degraded(
                $"These topics have not been synchronized with all peers yet: {behind}"));
    }

    private sealed class Registered(HostedGossip hosted, Check check) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default) =>
            RunAsync(hosted, check, cancellationToken);
    }
}
