using Gossip.Tests;
using Gossip.Tests.Library;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.FusionCache.Tests;

/// <summary>The parts of the backplane that need no running node.</summary>
[Row("G40")]
[Slow]
public sealed class BackplanePartsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Silence_is_a_loss_once_unless_the_sender_has_announced_it(bool isLeaving)
    {
        var time = new FakeTimeProvider();
        var ledger = new SenderLedger(time);
        ledger.Record("node", new("channel", "a", 0, isLeaving, []));

        time.Advance(CacheRig.Keep);
        Assert.False(ledger.ForgetSilent(CacheRig.Keep));
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(!isLeaving, ledger.ForgetSilent(CacheRig.Keep));
        Assert.False(ledger.ForgetSilent(CacheRig.Keep));
        Assert.False(ledger.Record("node", new("channel", "a", 1, false, [])));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void A_run_that_was_never_heard_is_a_loss_once(long run, bool isComplete)
    {
        var ledger = new SenderLedger(new FakeTimeProvider());
        Assert.True(ledger.Record("node", new("channel", "a", 0, true, []) { Run = 1 }));
        var next = new NotificationBatch("channel", "b", 0, false, []) { Run = run };

        Assert.Equal(isComplete, ledger.Record("node", next));
        Assert.True(ledger.Record("node", next));
    }

    [Fact]
    public async Task Concurrent_callers_share_one_factory_and_other_keys_do_not_wait()
    {
        await using var rig = new CacheRig();
        var cache = rig.Build("a").Cache;
        var result = new TaskCompletionSource<string>();
        var runs = 0;

        var callers = Enumerable.Range(0, 3).Select(_ => cache.GetOrSetAsync("key", _ =>
        {
            Interlocked.Increment(ref runs);
            return result.Task;
        }).AsTask()).ToArray();
        Assert.Equal("other", cache.GetOrSet("other", _ => "other"));
        result.SetResult("value");

        Assert.Equal(["value", "value", "value"], await Task.WhenAll(callers));
        Assert.Equal(1, runs);
    }

    [Fact]
    public void The_public_surface_is_the_approved_one()
    {
        var surface = PublicSurface.Of(typeof(GossipBackplaneExtensions).Assembly);
        var file = "tests/Gossip.FusionCache.Tests/Gossip.FusionCache.api.txt";

        Assert.Equal(ApprovedFile.ReadOrApprove(file, surface), surface);
    }

    [Fact]
    public void A_cache_without_a_node_names_the_missing_call()
    {
        var services = new ServiceCollection();
        services.AddFusionCache().WithGossipBackplane();
        using var provider = services.BuildServiceProvider();

        var error = Assert.Throws<InvalidOperationException>(provider.GetService<IFusionCache>);

        Assert.Contains("Call AddGossip", error.Message, StringComparison.Ordinal);
    }
}
