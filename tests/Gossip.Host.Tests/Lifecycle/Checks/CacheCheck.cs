using Gossip.Host.Tests.Lifecycle.Instances;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>The last removal reaches the peer's cache, or a warning is logged.</summary>
internal sealed class CacheCheck(Site site, Peer peer) : FeatureCheck
{
    private const string Key = "price";

    public override async Task SendLastAsync(Instance instance)
    {
        var local = new FusionCacheEntryOptions(Site.Never).SetSkipBackplaneNotifications(true);
        await peer.Cache.SetAsync(Key, "old", local);
        await instance.Services.GetRequiredService<IFusionCache>().RemoveAsync(Key);
    }

    public override Task VerifyEndAsync(Instance ended) => UntilAsync(
        () => !peer.Cache.TryGet<string>(Key).HasValue || site.Log.HasWarned("Gossip.FusionCache"));
}
