using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Actors.Hosting;

/// <summary>Adds an outbox to an application that uses Akka.Hosting.</summary>
public static class GossipOutboxExtensions
{
    /// <summary>
    /// Runs an outbox on this instance, with the health check <c>gossip-outbox-NAME</c>, which is
    /// degraded while it fails. If several instances share the journal, run
    /// <see cref="GossipOutbox.Props(IGossipPublisher, OutboxOptions)"/> as a cluster singleton
    /// instead.
    /// </summary>
    /// <param name="akka">A configuration that also gets <c>WithGossip</c>.</param>
    /// <param name="options">The events and the topic.</param>
    public static AkkaConfigurationBuilder WithOutbox(
        this AkkaConfigurationBuilder akka, OutboxOptions options)
    {
        var name = $"gossip-outbox-{options.Name}";
        string? fault = null;
        return akka
            .AddStartup(async (system, _) =>
            {
                var node = await HostedGossip.In(system).NodeAsync(CancellationToken.None)
                    .ConfigureAwait(false);
                system.ActorOf(
                    GossipOutbox.Props(node, options, now => Volatile.Write(ref fault, now)), name);
            })
            .WithHealthCheck(
                name,
                (_, _, _) => Task.FromResult(Volatile.Read(ref fault) is { } reason
                    ? HealthCheckResult.Degraded(reason)
                    : HealthCheckResult.Healthy()),
                tags: ["gossip"]);
    }
}
