using System.Runtime.CompilerServices;
using Akka.Actor.Setup;
using Akka.DependencyInjection;
using Akka.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Runs what a <see cref="GossipBuilder"/> has registered under Akka.Hosting. The extension methods
/// for Akka.Hosting all forward to that builder, so both ways to host a node offer the same.
/// </summary>
internal static class NodeStartup
{
    /// <summary>Each extension method has its own builder, but middleware wraps them all.</summary>
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, MiddlewareRegistry>
        Middleware = [];

    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, List<Task>> Starts = [];

    /// <summary>The list grows when consumers are registered after <c>WithGossip</c>.</summary>
    public static List<Task> ConsumerStartsOf(AkkaConfigurationBuilder akka) =>
        Starts.GetOrCreateValue(akka);

    public static AkkaConfigurationBuilder AddToNode(
        this AkkaConfigurationBuilder akka, GossipBuilder builder)
    {
        var shared = Middleware.GetOrCreateValue(akka);
        shared.AddAll(builder.Middleware);
        builder.Middleware = shared;
        foreach (var outbox in builder.Outboxes)
        {
            akka.WithHealthCheck(
                outbox.Name, (_, _, _) => Task.FromResult(outbox.Health), tags: HostedOutbox.Tags);
        }

        if (builder.HasResponders)
        {
            akka.AddSetup(RespondersSetup.Instance);
        }

        var started = new TaskCompletionSource();
        if (builder.NeedsNode)
        {
            ConsumerStartsOf(akka).Add(started.Task);
        }

        return akka.AddStartup(async (system, _) =>
        {
            var node = await GossipSetup.Get(system).Node.ConfigureAwait(false);
            var services = DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();
            AddRespondersToReadiness(node, services);
            await builder.AttachAsync(node, services, CancellationToken.None).ConfigureAwait(false);
            started.TrySetResult();
        });
    }

    /// <summary>Call it early, because a node's health can be read before its responders start.
    /// </summary>
    public static void AddRespondersToReadiness(GossipNode node, IServiceProvider services)
    {
        if (node.System.Settings.Setup.Get<RespondersSetup>().HasValue)
        {
            HostLifecycle.Of(services).AddToReadiness(node);
        }
    }

    /// <summary>Marks an actor system for which a responder is registered.</summary>
    private sealed class RespondersSetup : Setup
    {
        public static RespondersSetup Instance { get; } = new();
    }
}
