using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore;
using Gossip.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets several instances of an application share their SignalR clients.</summary>
public static class GossipSignalRBuilderExtensions
{
    /// <summary>
    /// Sends the messages of all hubs to the application's other instances, through the node of
    /// <c>AddGossip</c> or <c>AddGossipNode</c>. The instances must be cluster members.
    /// </summary>
    /// <param name="builder">The result of <c>AddSignalR</c>.</param>
    /// <param name="configure">Changes the options. An invalid one fails the host's start.</param>
    public static ISignalRServerBuilder AddGossipBackplane(
        this ISignalRServerBuilder builder, Action<GossipBackplaneOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        services.AddLogging().Configure(configure ?? (_ => { }));
        HostBridge.Add<BackplaneService>(services);
        services.TryAddSingleton<BackplaneDisposal>();
        services.AddHostedService(provider => provider.GetRequiredService<BackplaneService>());
        services.AddSingleton(typeof(HubLifetimeManager<>), typeof(GossipHubLifetimeManager<>));
        services.TryAddSingleton<CallerFilter>();
        services.Configure<HubOptions>(hubs => hubs.AddFilter<CallerFilter>());

        // An application that has replaced SignalR's handler keeps its own.
        var handler = typeof(HubConnectionHandler<>);
        if (services.LastOrDefault(each => each.ServiceType == handler && !each.IsKeyedService)
            ?.ImplementationType == handler)
        {
            services.AddSingleton(handler, typeof(GossipHubConnectionHandler<>));
        }

        return builder;
    }
}
