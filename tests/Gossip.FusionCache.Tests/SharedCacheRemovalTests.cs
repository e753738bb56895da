using Gossip.Tests;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using ZiggyCreatures.Caching.Fusion;
using static Gossip.FusionCache.Tests.CacheRig;

namespace Gossip.FusionCache.Tests;

/// <summary>
/// With a distributed cache, a removal covers what was written before it, whenever it arrives. The
/// tests cut the network, so that it always arrives after the later writes.
/// </summary>
[Row("G40")]
[Slow]
public sealed class SharedCacheRemovalTests : IAsyncLifetime
{
    private const string Tag = "prices";

    private readonly CacheRig _rig = new();
    private readonly MemoryDistributedCache _shared =
        new(Options.Create(new MemoryDistributedCacheOptions()));

    public static TheoryData<string> Removals => ["tag", "clear", "clear with fail-safe"];

    public Task InitializeAsync()
    {
        _rig.Configure = cache =>
            cache.WithSystemTextJsonSerializer().WithDistributedCache(_shared);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task Values_that_any_instance_writes_after_a_removal_stay(string removal)
    {
        var (a, b) = await _rig.StartPairAsync();
        await WriteAsync(b, "before");
        Assert.Equal("before", Read(b, "before"));
        await _rig.CutAsync();

        await RemoveAsync(a, removal);
        await WriteAsync(a, "of sender");
        await WriteAsync(b, "of receiver");
        await HealAsync(a, b);

        Assert.All([b, a], instance =>
        {
            Assert.Null(Read(instance, "before"));
            Assert.Equal("of sender", Read(instance, "of sender"));
            Assert.Equal("of receiver", Read(instance, "of receiver"));
        });
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task A_new_instance_keeps_the_values_that_follow_an_old_removal(string removal)
    {
        var keys = Enumerable.Range(0, 100).Select(number => $"key{number}").ToList();
        var a = _rig.Build("a");
        await a.Host.StartAsync();
        await WriteAsync(a, "before");
        await RemoveAsync(a, removal);
        foreach (var key in keys)
        {
            await WriteAsync(a, key);
        }

        var b = _rig.Build("b");
        await b.Host.StartAsync();
        await HealAsync(a, b);

        Assert.Null(Read(b, "before"));
        Assert.Equal(keys, keys.Select(key => Read(b, key)));
        await HealAsync(a, b);
        Assert.Equal(keys, keys.Select(key => Read(a, key)));
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task A_late_removal_does_not_undo_a_newer_one(string removal)
    {
        var (a, b) = await _rig.StartPairAsync();
        await _rig.CutAsync();

        await RemoveAsync(a, removal);
        await WriteAsync(b, "between");
        await RemoveAsync(b, removal);
        await HealAsync(a, b);

        Assert.Null(Read(b, "between"));
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task A_late_removal_does_not_undo_one_whose_marker_was_dropped(string removal)
    {
        var (a, b) = await _rig.StartPairAsync();
        await _rig.CutAsync();

        await a.Node.PublishAsync(NotificationBatch.Topic, "An unreadable message causes a drop.");
        await RemoveAsync(a, removal);
        await WriteAsync(b, "between");
        await RemoveAsync(b, removal);
        await HealAsync(a, b);

        Assert.Null(Read(b, "between"));
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task Reading_a_removed_copy_finds_the_newer_shared_value(string removal)
    {
        var (a, b) = await _rig.StartPairAsync();
        await b.Cache.SetAsync("key", "old", tags: [Tag]);
        await RemoveAsync(a, removal);
        await HealAsync(a, b);
        await _rig.CutAsync();

        await WriteAsync(a, "key");

        Assert.Equal("key", Read(b, "key"));
    }

    [Fact]
    public async Task Two_late_expiries_leave_the_value_to_fail_safe()
    {
        var (a, b) = await _rig.StartPairAsync();
        var failSafe = Local.SetFailSafe(true).SetAllowStaleOnReadOnly(true);
        await b.Cache.SetAsync("key", "old", failSafe);
        await _rig.CutAsync();

        await ExpireAsync(a, "key");
        await ExpireAsync(a, "key");
        await HealAsync(a, b);

        Assert.False(b.Has("key"));
        Assert.Equal("old", await b.Cache.GetOrDefaultAsync<string>("key", options: failSafe));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task A_late_expiry_does_not_hide_the_value_that_follows_it(string writer)
    {
        var (a, b) = await _rig.StartPairAsync();
        await b.Cache.SetAsync("key", "old", tags: [Tag]);
        await HealAsync(a, b);
        await _rig.CutAsync();

        await ExpireAsync(a, "key");
        Assert.Null(Read(a, "key"));
        await WriteAsync(writer == "a" ? a : b, "key");
        await HealAsync(a, b);

        Assert.All([b, a], instance => Assert.Equal("key", Read(instance, "key")));
    }

    [Fact]
    public async Task A_late_expiry_does_not_save_a_value_from_the_clearing_that_follows_it()
    {
        var (a, b) = await _rig.StartPairAsync();
        var failSafe = Local.SetFailSafe(true).SetAllowStaleOnReadOnly(true);
        await b.Cache.SetAsync("key", "old", failSafe);
        await _rig.CutAsync();

        await ExpireAsync(a, "key");
        await RemoveAsync(a, "clear");
        await HealAsync(a, b);

        Assert.Null(await b.Cache.GetOrDefaultAsync<string>("key", options: failSafe));
    }

    [Fact]
    public async Task A_marker_that_is_renewed_removes_nothing()
    {
        var (a, b) = await _rig.StartPairAsync();
        await RemoveAsync(a, "tag");
        await WriteAsync(a, "key");
        await HealAsync(a, b);

        // As at the end of the marker's duration, the next read computes it again.
        var unannounced = new FusionCacheEntryOptions().SetSkipBackplaneNotifications(true);
        await a.Cache.ExpireAsync($"__fc:t:{Tag}", unannounced);
        Assert.Equal("key", Read(a, "key"));
        await HealAsync(a, b);

        Assert.All([b, a], instance => Assert.Equal("key", Read(instance, "key")));
    }

    private static ValueTask RemoveAsync(Instance instance, string removal) => removal == "tag"
        ? instance.Cache.RemoveByTagAsync(Tag)
        : instance.Cache.ClearAsync(allowFailSafe: removal != "clear");

    /// <summary>Without fail-safe, FusionCache would announce a removal instead.</summary>
    private static ValueTask ExpireAsync(Instance instance, string key) =>
        instance.Cache.ExpireAsync(key, options => options.SetFailSafe(true));

    private static ValueTask WriteAsync(Instance instance, string key) =>
        instance.Cache.SetAsync(key, key, tags: [Tag]);

    private static string? Read(Instance instance, string key) =>
        instance.Cache.GetOrDefault<string>(key);

    /// <summary>
    /// Waits for a notification of each instance. A clearing or a drop would also remove the entry
    /// that <see cref="DeliverAsync"/> watches.
    /// </summary>
    private async Task HealAsync(Instance a, Instance b)
    {
        _rig.Heal();
        foreach (var (from, to) in new[] { (a, b), (b, a) })
        {
            var arrived = new TaskCompletionSource();
            to.Cache.Events.Backplane.MessageReceived += (_, e) =>
                _ = e.Message.CacheKey == "last" && arrived.TrySetResult();
            await from.Cache.RemoveAsync("last");
            await UntilAsync(() => arrived.Task.IsCompleted, "the last notification arrives");
        }
    }
}
