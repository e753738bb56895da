using System.Runtime.CompilerServices;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Gossip.Mqtt;

/// <summary>Runs an MQTT listener in the .NET host.</summary>
public static class MqttServiceCollectionExtensions
{
    /// <summary>
    /// Starts a listener on the node of <c>AddGossip</c> or <c>AddGossipNode</c>, and adds the
    /// health check <c>gossip-mqtt</c>. The <see cref="MqttListener"/> can be injected once the
    /// host has started. Call it again for another listener with other topics.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="options">
    /// If null, the options come from the section <c>Mqtt</c> in the node's configuration.
    /// </param>
    public static IServiceCollection AddGossipMqtt(
        this IServiceCollection services, MqttOptions? options = null) => options is null
        ? services.AddGossipMqtt((_, configured) => configured)
        : services.AddGossipMqtt(_ => options);

    /// <summary>Starts a listener with options that depend on other services.</summary>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddGossipMqtt(
        this IServiceCollection services, Func<IServiceProvider, MqttOptions> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return services.AddListener(provider =>
        {
            var given = options(provider);
            return new(provider, () => given);
        });
    }

    /// <summary>
    /// Starts a listener with the options from the section <c>Mqtt</c> in the node's configuration,
    /// as a function changes them: <c>(services, options) => options with { … }</c>.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddGossipMqtt(
        this IServiceCollection services,
        Func<IServiceProvider, MqttOptions, MqttOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        services.TryAddSingleton(_ => ListenerSection.Create());
        services.TryAddSingleton<PackageSection>(SectionOf);
        return services.AddListener(provider => new(
            provider,
            () => configure(provider, ListenerSection.OptionsOf(SectionOf(provider).Value))));

        static PackageSection<ListenerSettings> SectionOf(IServiceProvider provider) =>
            provider.GetRequiredService<PackageSection<ListenerSettings>>();
    }

    private static IServiceCollection AddListener(
        this IServiceCollection services, Func<IServiceProvider, MqttService> create)
    {
        var earlier = services.Count(service => service.ServiceType == typeof(MqttService));
        var name = earlier == 0 ? "gossip-mqtt" : $"gossip-mqtt-{earlier + 1}";
        services.AddKeyedSingleton(name, (provider, _) => create(provider));
        services.AddSingleton<IHostedService>(provider => new HostBridge(Find(provider)));
        services.AddSingleton(provider => Find(provider).Listener);
        services.AddLogging().AddHealthChecks().Add(new(name, Find, null, ["gossip"]));
        return services;

        MqttService Find(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<MqttService>(name);
    }
}
