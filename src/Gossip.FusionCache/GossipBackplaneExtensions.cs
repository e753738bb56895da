using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache;

/// <summary>Connects the caches of an application's instances through their nodes.</summary>
public static class GossipBackplaneExtensions
{
    /// <summary>
    /// Sends the cache's changes to the caches with the same name on the other cluster members.
    /// An instance that may have missed a change drops its local entries. The application must
    /// also call <c>AddGossip</c> or <c>AddGossipNode</c>, before or after this method.
    /// </summary>
    /// <param name="builder">The result of <c>AddFusionCache</c>.</param>
    /// <returns>The same builder.</returns>
    public static IFusionCacheBuilder WithGossipBackplane(this IFusionCacheBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        HostBridge.Add<BackplaneHost>(builder.Services);
        var setup = new CacheSetup(builder);
        builder.Services.AddSingleton(setup);
        return builder.WithoutBackplane().WithOptions(setup.Prepare).WithPostSetup(setup.Connect);
    }
}
