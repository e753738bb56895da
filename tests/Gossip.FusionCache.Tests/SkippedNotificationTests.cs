using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests;

[Row("G53")]
[Slow]
public sealed class SkippedNotificationTests
{
    [Theory]
    [InlineData("entry options")]
    [InlineData("action")]
    [InlineData("tags")]
    [InlineData("registered")]
    public async Task A_cache_that_skips_notifications_by_default_is_refused(string way)
    {
        await using var rig = new CacheRig { Configure = cache => Configure(cache, way, true) };
        var (started, used) = (rig.Build("a"), rig.Build("b"));

        var atUse = Assert.Throws<InvalidOperationException>(() => used.Cache);
        var atStart =
            await Assert.ThrowsAsync<InvalidOperationException>(() => started.Host.StartAsync());

        Assert.All([atUse, atStart], e => Assert.Matches("SkipBackplaneNotifications", e.Message));
        await rig.DisposeOfAsync(started);
        await rig.DisposeOfAsync(used);

        rig.Configure = cache => Configure(cache, way, false);
        var (a, b) = await rig.StartPairAsync();
        b.Hold("price");
        await a.Cache.RemoveAsync("price");
        await b.UntilGoneAsync("price");
    }

    private static void Configure(IFusionCacheBuilder cache, string way, bool skips) =>
        _ = way switch
        {
            "entry options" => cache.WithDefaultEntryOptions(
                new FusionCacheEntryOptions(CacheRig.Keep).SetSkipBackplaneNotifications(skips)),
            "action" => cache.WithDefaultEntryOptions(o => o.SkipBackplaneNotifications = skips),
            "tags" => cache.WithOptions(
                o => o.TagsDefaultEntryOptions.SkipBackplaneNotifications = skips),
            _ => (object)cache.Services.Configure<FusionCacheOptions>(
                o => o.TagsDefaultEntryOptions.SkipBackplaneNotifications = skips),
        };
}
