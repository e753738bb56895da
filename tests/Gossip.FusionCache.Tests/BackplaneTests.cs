using System.Text.Json.Nodes;
using Gossip.Actors.Api.Packages;
using Gossip.Samples.Caching;
using Gossip.Tests;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;
using static Gossip.FusionCache.Tests.CacheRig;

namespace Gossip.FusionCache.Tests;

/// <summary>
/// The backplane between two applications. The entry "kept" shows that a notification has removed
/// an entry, and not a drop of all entries.
/// </summary>
[Row("G40")]
[Slow]
public sealed class BackplaneTests : IAsyncLifetime
{
    private readonly CacheRig _rig = new();
    private readonly MemoryDistributedCache _shared =
        new(Options.Create(new MemoryDistributedCacheOptions()));

    private static long Now => TimeProvider.System.GetUtcNow().UtcTicks;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    [Quick]
    public async Task Each_kind_of_change_reaches_the_cache_with_the_same_name_and_no_other()
    {
        _rig.Configure = cache => cache.WithCacheKeyPrefix("shop:")
            .Services.AddFusionCache("other").WithCacheKeyPrefix("shop:").WithGossipBackplane();
        var (a, b) = await _rig.StartPairAsync();
        var (otherA, otherB) = (OtherOf(a), OtherOf(b));
        string[] changed = ["removed", "expired", "set", "tagged"];
        var failSafe = Local.SetFailSafe(true).SetAllowStaleOnReadOnly(true);
        b.Hold([.. changed, "kept"]);
        b.Cache.Set("expired", "old", failSafe);
        otherB.Set("removed", "old", Local);
        otherB.Set("kept", "old", Local);

        a.Cache.Remove("removed");
        a.Cache.Expire("expired", a.Cache.CreateEntryOptions(o => o.SetFailSafe(true)));
        a.Cache.Set("set", "new");
        a.Cache.RemoveByTag("tagged");
        await DeliverAsync(a, b);
        await otherA.RemoveAsync("kept");
        await UntilAsync(() => !otherB.TryGet<string>("kept").HasValue, "the other cache follows");

        Assert.DoesNotContain(changed, b.Has);
        Assert.Equal("old", b.Cache.GetOrDefault<string>("expired", options: failSafe));
        Assert.True(b.Has("kept"));
        Assert.True(otherB.TryGet<string>("removed").HasValue);
        await a.Cache.ClearAsync();
        await b.UntilGoneAsync("kept");

        static IFusionCache OtherOf(Instance instance) =>
            instance.Host.Services.GetRequiredService<IFusionCacheProvider>().GetCache("other");
    }

    [Fact]
    public async Task Without_a_distributed_cache_only_changes_evict_and_computed_values_do_not()
    {
        _rig.Configure = cache => cache.AsHybridCache();
        var (a, b) = await _rig.StartPairAsync();
        var table = new PriceTable();
        var (pricesA, pricesB) = (PricesOf(a), PricesOf(b));
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        b.Hold("background", "computed", "changed");

        a.Cache.Events.Backplane.MessagePublished += (_, e) =>
            _ = e.Message.CacheKey == "background" && sent.TrySetResult();
        await a.Cache.GetOrSetAsync("background", "new", new FusionCacheEntryOptions());
        await sent.Task;
        await pricesB.GetAsync("tea", default);
        await pricesA.GetAsync("tea", default);
        a.Cache.GetOrSet("computed", _ => "new");
        a.Cache.GetOrSet("changed", _ => "new");
        a.Cache.Set("changed", "newer");
        await DeliverAsync(a, b);
        await pricesB.GetAsync("tea", default);

        Assert.Equal(2, table.Reads);
        Assert.All(["background", "computed"], key => Assert.True(b.Has(key)));
        Assert.False(b.Has("changed"));
        await pricesA.ChangeAsync("tea", 7, default);
        await DeliverAsync(a, b);
        Assert.Equal(7, await pricesB.GetAsync("tea", default));

        CachingPage.Prices PricesOf(Instance instance) =>
            new(instance.Host.Services.GetRequiredService<HybridCache>(), table);
    }

    [Fact]
    public async Task A_removal_during_a_partition_arrives_after_healing()
    {
        var (a, b) = await _rig.StartPairAsync();
        b.Hold("removed", "kept");
        await _rig.CutAsync();

        await a.Cache.RemoveAsync("removed");
        Assert.True(b.Has("removed"));
        _rig.Heal();

        await b.UntilGoneAsync("removed");
        Assert.True(b.Has("kept"));
    }

    [Fact]
    public async Task A_late_change_does_not_give_a_cleared_value_to_fail_safe()
    {
        var (a, b) = await _rig.StartPairAsync();
        var failSafe = Local.SetFailSafe(true).SetAllowStaleOnReadOnly(true);
        b.Cache.Set("cleared", "old", failSafe);
        var late = BackplaneMessage.CreateForEntryExpire("a", "cleared", Now);
        await b.Cache.ClearAsync(allowFailSafe: false);

        Send(a, late);
        await DeliverAsync(a, b);

        Assert.Null(b.Cache.GetOrDefault<string>("cleared", options: failSafe));
    }

    [Fact]
    public async Task An_instance_that_stays_cut_off_keeps_dropping_only_its_local_entries()
    {
        _rig.Configure = cache => UseDistributedCache(cache).WithRegisteredMemoryCache()
            .Services.AddMemoryCache();
        var (a, b) = await _rig.StartPairAsync();
        var memory = b.Host.Services.GetRequiredService<IMemoryCache>();
        memory.Set("foreign", "value");
        await b.Cache.SetAsync("cleared", "old");
        await _rig.CutAsync();
        await a.Cache.ClearAsync(allowFailSafe: false);
        await a.Cache.SetAsync("shared", "new");

        for (var drops = 1; drops <= 2; drops++)
        {
            b.Hold("local");

            // A heartbeat from before the cut can be read late, so one skip may not be enough.
            await UntilAsync(
                () =>
                {
                    b.Clock.Skip(Keep);
                    return b.Logs.With("lost contact").Length >= drops && !b.Has("local");
                },
                "the entries are dropped");
        }

        Assert.Null(await b.Cache.GetOrDefaultAsync<string>("cleared"));
        Assert.Equal("new", await b.Cache.GetOrDefaultAsync<string>("shared"));
        Assert.Equal("value", memory.Get("foreign"));
    }

    [Fact]
    public async Task An_instance_drops_its_entries_after_a_suspend_although_nothing_is_changed()
    {
        var (_, b) = await _rig.StartPairAsync();
        b.Hold("local");

        // The monotonic clock stands still while a machine is suspended.
        b.Clock.Shift = 2 * Keep;

        await b.UntilGoneAsync("local");
    }

    [Fact]
    public async Task A_change_that_cannot_be_sent_or_read_makes_the_others_drop_their_entries()
    {
        var (a, b) = await _rig.StartPairAsync();
        var tooLong = new string('k', NodeStore.PayloadLimit(a.Node));
        b.Hold(tooLong);

        await a.Cache.RemoveAsync(tooLong);

        await b.UntilGoneAsync(tooLong);
        Assert.Single(a.Logs.With("could not send 1 changes"));
        await DeliverAsync(a, b);
        b.Hold("local");
        await a.Node.PublishAsync(NotificationBatch.Topic, """{ "channel": null }""");
        await b.UntilGoneAsync("local");
    }

    [Fact]
    public async Task Removals_before_the_start_and_during_the_shutdown_arrive()
    {
        var a = _rig.Build("a");
        _rig.MemberWait = TimeSpan.FromMinutes(2);
        var b = _rig.Build("b");
        await a.Host.StartAsync();
        a.Hold("early", "late", "kept");

        b.Cache.Remove("early");
        await b.Host.StartAsync();
        await a.UntilGoneAsync("early");
        b.Host.Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping.Register(() => b.Cache.Remove("late"));
        await b.Host.StopAsync();

        await a.UntilGoneAsync("late");
        Assert.True(a.Has("kept"));
        var last = await a.Node.SubscribeAsync<byte[]>(NotificationBatch.Topic)
            .Select(message => NotificationBatch.TryParse(message.Value)!)
            .FirstAsync(batch => batch.Notifications.Any(sent => sent.Key == "late"));
        Assert.True(last.IsLeaving);
    }

    [Fact]
    public async Task A_job_that_stops_before_it_has_connected_still_sends_its_removal()
    {
        var a = _rig.Build("a");
        await a.Host.StartAsync();
        a.Hold("removed");
        _rig.Block();
        _rig.MemberWait = TimeSpan.FromMinutes(2);
        var job = _rig.Build("b");
        await job.Host.StartAsync();

        await job.Cache.RemoveAsync("removed");
        var stopping = job.Host.StopAsync();
        await Task.WhenAny(stopping.WaitAsync(TimeSpan.FromSeconds(1), TimeProvider.System));
        _rig.Heal();

        await stopping;
        Assert.Empty(job.Logs.With("without having reached"));
        await a.UntilGoneAsync("removed");
    }

    [Fact]
    public async Task An_instance_that_is_cut_off_from_its_start_drops_its_entries()
    {
        _rig.Block();
        var b = _rig.Build("b");
        await b.Host.StartAsync();
        b.Hold("local");

        await UntilAsync(
            () =>
            {
                b.Clock.Skip(Keep);
                return b.Logs.With("lost contact") is not [] && !b.Has("local");
            },
            "the entries are dropped");
    }

    [Fact]
    public async Task A_distributed_cache_that_hangs_does_not_block_removals()
    {
        var hanging = new HangingCache();
        _rig.Configure = cache =>
            cache.WithSystemTextJsonSerializer().WithDistributedCache(hanging);
        var (a, b) = await _rig.StartPairAsync();
        b.Hold("hangs", "kept");

        await a.Cache.SetAsync("hangs", "new");
        await DeliverAsync(a, b);

        Assert.Equal((false, true), (b.Has("hangs"), b.Has("kept")));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task A_wrong_clock_neither_hides_a_change_nor_stops_the_caching(int days)
    {
        var (a, b) = await _rig.StartPairAsync();
        var time = Now + TimeSpan.FromDays(days).Ticks;
        string[] changed = ["expired", "set", "tagged"];
        b.Hold([.. changed, "kept"]);

        Send(a, BackplaneMessage.CreateForEntryExpire("a", "expired", time));
        Send(a, BackplaneMessage.CreateForEntrySet("a", "set", time));
        Send(a, BackplaneMessage.CreateForEntrySet("a", "__fc:t:tagged", time));
        await DeliverAsync(a, b);

        Assert.DoesNotContain(changed, b.Has);
        Assert.True(b.Has("kept"));
        Send(a, BackplaneMessage.CreateForEntrySet("a", "__fc:t:!", time));
        await b.UntilGoneAsync("kept");
        await DeliverAsync(a, b);
        b.Hold(changed);
        Assert.All(changed, key => Assert.True(b.Has(key)));
    }

    [Fact]
    public async Task A_tag_removal_covers_a_shared_entry_that_a_fast_clock_has_written()
    {
        _rig.Configure = cache => UseDistributedCache(cache);
        var (a, b) = await _rig.StartPairAsync();
        var future = Now + TimeSpan.FromDays(1).Ticks;
        await a.Cache.SetAsync("price", "old", a.Cache.CreateEntryOptions(
            options => options.SetSkipMemoryCache()), ["prices"]);
        var stored = JsonNode.Parse(await _shared.GetStringAsync("v2:price") ?? "")!;
        stored["Timestamp"] = future;
        await _shared.SetStringAsync("v2:price", stored.ToJsonString());
        Send(a, BackplaneMessage.CreateForEntrySet("a", "price", future));
        await DeliverAsync(a, b);
        Assert.All([a, b], instance => Assert.Equal("old", Read(instance)));

        await b.Cache.RemoveByTagAsync("prices");
        await DeliverAsync(b, a);

        Assert.All([a, b], instance => Assert.Equal("new", Read(instance)));
        Assert.Single(b.Logs.With("ahead of this machine's clock"));

        // It writes nothing, so that one instance does not correct the entry for the other.
        static string Read(Instance instance) => instance.Cache.GetOrSet(
            "price", "new", options => options.SetSkipDistributedCacheWrite(true, true));
    }

    [Fact]
    public async Task A_write_from_a_slow_clock_evicts_a_shared_entry_but_not_an_unwritten_one()
    {
        _rig.Configure = cache => UseDistributedCache(cache);
        var (a, b) = await _rig.StartPairAsync();
        var past = Now - TimeSpan.FromDays(1).Ticks;

        // Like an entry that waits for auto-recovery, it is neither shared nor announced.
        var before = Now - 1;
        b.Hold("unwritten");
        Send(a, BackplaneMessage.CreateForEntrySet("a", "unwritten", before));
        await DeliverAsync(a, b);
        Assert.True(b.Has("unwritten"));

        await b.Cache.SetAsync("shared", "old");
        Send(a, BackplaneMessage.CreateForEntrySet("a", "shared", past));
        await b.UntilGoneAsync("shared");
    }

    [Fact]
    public async Task A_peer_that_is_no_cluster_member_can_neither_read_nor_write()
    {
        const string Topic = NotificationBatch.Topic;

        // The stranger is willing to share the topic, so only the other node's refusal protects it.
        _rig.Trusting = ["a"];
        var (stranger, own) = (_rig.Build("a"), _rig.Build("b"));
        foreach (var instance in new[] { stranger, own })
        {
            await instance.Host.StartAsync();
            await instance.Node.PublishAsync(Topic, "joined");
            await instance.Node.PublishAsync("memory:open", "joined");
            await instance.Cache.RemoveAsync("key");
        }

        await UntilAsync(
            () => own.Node.ConnectedPeersOf("memory:open").Count == 1, "they share an open topic");
        await own.Node.SyncAsync(null);

        Assert.Empty(own.Node.ConnectedPeersOf(Topic));
        Assert.All([stranger.Node, own.Node], node => Assert.All(
            node.SubscribeAsync<string>(Topic, new() { StopAtEnd = true }).ToBlockingEnumerable(),
            message => Assert.Equal($"{node.Did}", message.Author)));
        await UntilAsync(
            () => own.Node.Status().Problems.Any(p => p.Code == BackplaneProblemCodes.NoMembers),
            "the node reports that it can have no members");
    }

    /// <summary>FusionCache reads the system's clock, so a test gives the timestamp itself.
    /// </summary>
    private static void Send(Instance from, BackplaneMessage message) =>
        from.Cache.Backplane!.Publish(message, from.Cache.DefaultEntryOptions);

    private IFusionCacheBuilder UseDistributedCache(IFusionCacheBuilder cache) =>
        cache.WithSystemTextJsonSerializer().WithDistributedCache(_shared);

    private sealed class HangingCache()
        : MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())),
            IDistributedCache
    {
        Task<byte[]?> IDistributedCache.GetAsync(string key, CancellationToken token) =>
            key.EndsWith("hangs", StringComparison.Ordinal)
                ? new TaskCompletionSource<byte[]?>().Task
                : GetAsync(key, token);
    }

    private sealed class PriceTable : CachingPage.IPriceTable
    {
        private decimal _price;

        public int Reads { get; private set; }

        public ValueTask<decimal> ReadAsync(string sku, CancellationToken token)
        {
            Reads++;
            return new(_price);
        }

        public Task WriteAsync(string sku, decimal price, CancellationToken token)
        {
            _price = price;
            return Task.CompletedTask;
        }
    }
}
