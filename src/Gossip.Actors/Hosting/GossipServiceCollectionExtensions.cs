using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors.Api;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Entities;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Adds a node to an application's services. Any service or actor can then inject
/// <see cref="IGossipPublisher"/>, <see cref="IGossipSubscriber"/>, <see cref="IGossipRequester"/>
/// and <see cref="GossipNode"/>.
/// </summary>
public static class GossipServiceCollectionExtensions
{
    /// <summary>
    /// Adds a node that starts and stops with the host, in an actor system of its own. An
    /// application with an actor system calls <c>WithGossip</c> instead. Further calls, for example
    /// in other modules, return the same builder, and must have the same options.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configuration">
    /// The section with the options. An unknown key or an invalid value fails the host's start.
    /// </param>
    public static GossipBuilder AddGossip(
        this IServiceCollection services, IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return services.AddOwnNode((_, builder) => OptionsSource.Of(configuration, builder));
    }

    /// <summary>Adds a node in an actor system of its own, with options from code.</summary>
    [OverloadResolutionPriority(1)]
    public static GossipBuilder AddGossip(
        this IServiceCollection services, GossipOptions options) =>
        services.AddGossip(_ => options);

    /// <summary>
    /// Adds a node in an actor system of its own, with options that depend on other services.
    /// </summary>
    public static GossipBuilder AddGossip(
        this IServiceCollection services, Func<IServiceProvider, GossipOptions> options) =>
        services.AddOwnNode((provider, builder) => OptionsSource.Of(options(provider), builder));

    /// <summary>
    /// Registers types of messages in a process that has no node, such as a short job. It can then
    /// add messages to an outbox of Entity Framework Core, which other processes publish. If the
    /// application also calls <c>AddGossip</c>, its node gets these types.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="sizes">The limits of the nodes that publish, if they are not the defaults.
    /// </param>
    /// <returns>A builder for message types, partition keys and serializers.</returns>
    public static GossipBuilder AddGossipMessages(
        this IServiceCollection services, GossipLimitOptions? sizes = null)
    {
        var shared = SharedRegistration.In(services);
        if (sizes is not null)
        {
            shared.Sizes.Add(sizes);
        }

        if (shared.Sources.Count == 0)
        {
            services.AddLogging().TryAddSingleton(p => CreateSerializer(p, shared));
        }

        return shared.Builder;
    }

    /// <summary>
    /// Registers the services of the node that <c>WithGossip</c> adds. That method cannot do so
    /// itself, because Akka.Hosting calls it after the service provider has been built.
    /// </summary>
    public static IServiceCollection AddGossipNode(this IServiceCollection services) => services
        .AddNode(provider => new(
            () => GossipSetup.Get(SystemOf(provider)).Node,
            () => AkkaNode.TryStartAsync(SystemOf(provider))))
        .AddSingleton(provider => new HostedSystem(() => SystemOf(provider)))
        .AddEntities();

    /// <summary>
    /// Lets services inject <see cref="ILatestValues{T}"/>, which opens its topic at the first
    /// call. If several topics have the same type, inject it with the topic as the service key.
    /// </summary>
    public static IServiceCollection AddGossipLatest<T>(
        this IServiceCollection services, string topic, LatestOptions? options = null)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        DurableFeature.LatestValues.ThrowIfInMemory(topic);
        services.TryAddKeyedSingleton<ILatestValues<T>>(topic, (p, _) =>
            new HostedLatestValues<T>(p.GetRequiredService<HostedMessaging>(), topic, options));
        return services.AddUnkeyed<ILatestValues<T>>($"ILatestValues<{typeof(T).Name}>");
    }

    /// <summary>
    /// Lets services on a hub inject <see cref="ISiteValues{T}"/>, which opens its set at the first
    /// call. If several sets have the same type, inject it with the set as the service key.
    /// </summary>
    public static IServiceCollection AddGossipSiteValues<T>(
        this IServiceCollection services, string set, LatestOptions? options = null)
        where T : notnull
    {
        ValuesLabel.CheckSet(set);
        services.TryAddKeyedSingleton<ISiteValues<T>>(set, (p, _) => new HostedSiteValues<T>(
            p.GetRequiredService<HostedMessaging>(), set, options));
        return services.AddUnkeyed<ISiteValues<T>>($"ISiteValues<{typeof(T).Name}>");
    }

    private static IServiceCollection AddEntities(this IServiceCollection services)
    {
        var type = typeof(IReplicatedEntities<>);
        services.TryAddSingleton(type, typeof(HostedEntities<>));
        services.TryAddKeyedSingleton(type, KeyedService.AnyKey, typeof(KeyedEntities<>));
        return services;
    }

    /// <summary>Lets services leave out the key of a service, as long as it has only one.</summary>
    private static IServiceCollection AddUnkeyed<T>(this IServiceCollection services, string name)
        where T : class
    {
        services.TryAddSingleton(provider =>
        {
            var keys = services.Where(service => service.ServiceType == typeof(T))
                .Select(service => service.ServiceKey).OfType<string>().Distinct().ToList();
            return keys is [var only]
                ? provider.GetRequiredKeyedService<T>(only)
                : throw new InvalidOperationException(
                    $"{name} is ambiguous, because it is registered for "
                    + $"'{string.Join("' and '", keys)}'. Choose one with an attribute on the "
                    + $"parameter, such as [FromKeyedServices(\"{keys[0]}\")].");
        });
        return services;
    }

    private static NodelessSerializer CreateSerializer(
        IServiceProvider provider, SharedRegistration shared)
    {
        var (builder, sizes) = (shared.Builder, shared.ReadSizes());
        if (provider.GetService<HostedGossip>() is not null)
        {
            throw new InvalidOperationException(
                "AddGossipMessages cannot add types to the node of WithGossip. Remove the call, "
                + "and register the message types inside WithGossip.");
        }

        if (builder.NeedsNode)
        {
            throw new InvalidOperationException(
                "AddGossipMessages registers only message types. For consumer groups, responders, "
                + "actors or reading latest values, call AddGossip instead.");
        }

        var logger =
            provider.GetRequiredService<ILoggerFactory>().CreateLogger(HostingLog.Category);
        return new(builder.PartsOf(provider).Messages, sizes, Clocks.Of(provider), logger);
    }

    private static ActorSystem SystemOf(IServiceProvider provider) =>
        provider.GetService<ActorSystem>() ?? throw new GossipException(
            "system-unfit",
            "AddGossipNode needs AddAkka(…, akka => akka.WithGossip(…)). In an application without "
            + "actors, call AddGossip instead.");

    private static GossipBuilder AddOwnNode(
        this IServiceCollection services,
        Func<IServiceProvider, GossipBuilder, OptionsSource> source)
    {
        var shared = SharedRegistration.In(services);
        var builder = shared.Builder;
        shared.Sources.Add(source);
        if (shared.Sources.Count > 1)
        {
            return builder;
        }

        services.RemoveAll<NodelessSerializer>();
        services.AddSingleton(p => new GossipService(p, builder, shared.ReadOptions));
        services.AddSingleton<IHostedService>(p => p.GetRequiredService<GossipService>());
        HostBridge.Add<GossipService>(services);
        services.AddNode(p => new(
            () => p.GetRequiredService<GossipService>().Started,
            () => p.GetRequiredService<GossipService>().StartNodeAsync()));

        // An application may also have an actor system, whose registrations take precedence.
        services.TryAddSingleton(
            p => new HostedSystem(() => p.GetRequiredService<GossipService>().System));
        services.AddEntities();
        services.TryAddSingleton(typeof(IRequiredActor<>), typeof(HostedActor<>));

        // Health checks need loggers, and a service collection without a host has none.
        GossipHealth.AddTo(services.AddLogging().AddHealthChecks());
        services.Configure<HealthCheckServiceOptions>(health =>
        {
            foreach (var outbox in builder.Outboxes)
            {
                health.Registrations.Add(new(outbox.Name, outbox, null, HostedOutbox.Tags));
            }
        });
        return builder;
    }

    private static IServiceCollection AddNode(
        this IServiceCollection services, Func<IServiceProvider, HostedGossip> hosted)
    {
        // Binding the settings and starting Akka.Hosting would fail before the node can check this.
        Trimming.ThrowIfTrimmed();
        services.AddSingleton(hosted)
            .AddSingleton(p => new NodeLaunch(() =>
                p.GetService<GossipService>()?.StartNodeTentatively()
                ?? p.GetRequiredService<HostedGossip>().Resolve()))
            .AddSingleton(p => p.GetRequiredService<HostedGossip>().Resolve())
            .AddSingleton<SubscriberDrain>();
        HostBridge.Add<HostedHandlers>(services);

        // A fake that a test has registered before stays in place.
        services.TryAddSingleton(p =>
        {
            var node = p.GetRequiredService<HostedGossip>();
            node.IsUsedInAnyOrder = true;
            return new HostedMessaging(
                node, p.GetRequiredService<SubscriberDrain>(),
                p.GetService<IHostApplicationLifetime>());
        });
        services.TryAddSingleton<IGossipPublisher>(p => p.GetRequiredService<HostedMessaging>());
        services.TryAddSingleton<IGossipSubscriber>(p => p.GetRequiredService<HostedMessaging>());
        services.TryAddSingleton<IGossipRequester>(p => p.GetRequiredService<HostedMessaging>());
        services.TryAddSingleton<ICausalityReader>(p => p.GetRequiredService<HostedMessaging>());
        return services;
    }
}
