using System.Runtime.CompilerServices;
using Gossip.Mqtt.Hosting;
using Microsoft.Extensions.DependencyInjection;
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
    public static IServiceCollection AddGossipMqtt(
        this IServiceCollection services, MqttOptions? options = null) =>
        services.AddGossipMqtt(_ => options ?? new());

    /// <inheritdoc cref="AddGossipMqtt(IServiceCollection, MqttOptions?)"/>
    [OverloadResolutionPriority(-1)]
    public static IServiceCollection AddGossipMqtt(
        this IServiceCollection services, Func<IServiceProvider, MqttOptions> options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var earlier = services.Count(service => service.ServiceType == typeof(MqttService));
        var name = earlier == 0 ? "gossip-mqtt" : $"gossip-mqtt-{earlier + 1}";
        services.AddKeyedSingleton(name, (p, _) => new MqttService(p, options(p)));
        services.AddSingleton<IHostedService>(Find);
        services.AddSingleton(provider => Find(provider).Listener);
        services.AddLogging().AddHealthChecks().Add(new(name, Find, null, ["gossip"]));
        return services;

        MqttService Find(IServiceProvider provider) =>
            provider.GetRequiredKeyedService<MqttService>(name);
    }
}
