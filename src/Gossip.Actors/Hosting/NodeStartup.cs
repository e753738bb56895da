using System.Runtime.CompilerServices;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Connects a node to its host, and runs what a <see cref="GossipBuilder"/> has registered under
/// Akka.Hosting. The extension methods for Akka.Hosting all forward to that builder, so both ways
/// to host a node offer the same.
/// </summary>
internal static class NodeStartup
{
    /// <summary>Akka.Hosting's builder has no place for the state of an extension.</summary>
    private static readonly ConditionalWeakTable<AkkaConfigurationBuilder, Registrations> All = [];

    public static Registrations RegistrationsOf(AkkaConfigurationBuilder akka) =>
        All.GetOrCreateValue(akka);

    /// <summary>Call it early, because a node's health can be read before its consumers start.
    /// </summary>
    public static void ConnectToHost(GossipNode node, IServiceProvider services, bool hasResponders)
    {
        if (services.GetService<IHostApplicationLifetime>() is { } host)
        {
            host.ApplicationStopping.Register(node.Lifecycle.NoteHostStop);
            FailureExit.AddTo(node, host, services);
        }

        OutboxBacklogs.AddTo(node, services);
        if (hasResponders)
        {
            HostedHandlers.Of(services).AddToReadiness(node);
        }
    }

    public static AkkaConfigurationBuilder AddToNode(
        this AkkaConfigurationBuilder akka, GossipBuilder builder)
    {
        var shared = RegistrationsOf(akka);
        shared.Middleware.AddAll(builder.Middleware);
        builder.Middleware = shared.Middleware;
        shared.HasResponders |= builder.HasResponders;
        foreach (var outbox in builder.Outboxes)
        {
            akka.WithHealthCheck(
                outbox.Name, (_, _, _) => Task.FromResult(outbox.Health), tags: HostedOutbox.Tags);
        }

        var started = new TaskCompletionSource();
        if (builder.NeedsNode)
        {
            shared.ConsumerStarts.Add(started.Task);
        }

        return akka.AddStartup(async (system, _) =>
        {
            var node = await GossipSetup.Get(system).Node.ConfigureAwait(false);
            var services = DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();

            // An application that starts the node itself has not connected it to the host.
            if (shared.HasResponders)
            {
                HostedHandlers.Of(services).AddToReadiness(node);
            }

            await builder.AttachAsync(node, services, CancellationToken.None).ConfigureAwait(false);
            started.TrySetResult();
        });
    }

    /// <summary>What all extension methods have registered, before or after WithGossip.</summary>
    internal sealed class Registrations
    {
        public MiddlewareRegistry Middleware { get; } = new();

        public List<Task> ConsumerStarts { get; } = [];

        public bool HasResponders { get; set; }
    }
}
