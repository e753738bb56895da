using Akka.Actor;
using Gossip.Actors.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Adds a node to an application's services. Inject <see cref="GossipNode"/> where requests are
/// served, or <see cref="HostedGossip"/> into services that are created before the host has
/// started.
/// </summary>
public static class GossipServiceCollectionExtensions
{
    /// <summary>
    /// Adds a node that starts and stops with the host, in an actor system of its own. An
    /// application with an actor system calls <see cref="GossipAkka.WithGossip"/> instead.
    /// </summary>
    public static GossipBuilder AddGossip(
        this IServiceCollection services, GossipOptions options) =>
        services.AddGossip(_ => options);

    /// <summary>As above, with options that depend on other services.</summary>
    public static GossipBuilder AddGossip(
        this IServiceCollection services, Func<IServiceProvider, GossipOptions> options)
    {
        var builder = new GossipBuilder(options);
        services.AddSingleton(provider => new GossipService(provider, builder));
        services.AddSingleton<IHostedService>(p => p.GetRequiredService<GossipService>());
        services.AddNode(p => new(() => p.GetRequiredService<GossipService>().Started));

        // Health checks need loggers, and a service collection without a host has none.
        GossipHealth.AddTo(services.AddLogging().AddHealthChecks());
        return builder;
    }

    /// <summary>
    /// Registers the node of <see cref="GossipAkka.WithGossip"/> as a service. That method cannot
    /// do so itself, because Akka.Hosting calls it when the host starts.
    /// </summary>
    public static IServiceCollection AddGossipNode(this IServiceCollection services) =>
        services.AddNode(p => HostedGossip.In(p.GetRequiredService<ActorSystem>()))
            .AddSingleton(typeof(IReplicatedEntities<>), typeof(HostedEntities<>));

    private static IServiceCollection AddNode(
        this IServiceCollection services, Func<IServiceProvider, HostedGossip> hosted) => services
        .AddSingleton(hosted)
        .AddSingleton(provider => provider.GetRequiredService<HostedGossip>().Node);
}

/// <summary>Configures a hosted node beyond its options.</summary>
public sealed class GossipBuilder
{
    private readonly List<Func<GossipNode, IServiceProvider, CancellationToken, Task>> _actors = [];

    internal GossipBuilder(Func<IServiceProvider, GossipOptions> options) => OptionsOf = options;

    internal Func<IServiceProvider, GossipOptions> OptionsOf { get; }

    internal Func<IServiceProvider, GossipDependencies> PartsOf { get; private set; } = _ => new();

    internal IEnumerable<Func<GossipNode, IServiceProvider, CancellationToken, Task>> Actors =>
        _actors;

    /// <summary>Sets your own store, transport or keys.</summary>
    public GossipBuilder WithParts(Func<IServiceProvider, GossipDependencies> parts)
    {
        PartsOf = parts;
        return this;
    }

    /// <inheritdoc cref="GossipAkka.WithTopicActor"/>
    public GossipBuilder WithTopicActor<T>(string topic, string? name = null)
        where T : TopicActor
    {
        _actors.Add((node, services, stop) =>
            TopicActorServices.AttachAsync<T>(node, services, topic, name, stop));
        return this;
    }
}
