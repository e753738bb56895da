using System.Runtime.InteropServices;
using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Latest;

/// <summary>Checks the limit on the memory of latest values.</summary>
[Row("G30")]
[Slow]
public sealed class LatestMemoryTests : IAsyncLifetime
{
    private const int Limit = 200_000;

    private readonly Cluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Small_keys_count_with_their_memory_and_leave_room_for_other_topics()
    {
        var node = await StartAsync(Limit);
        var values = await node.OpenLatestAsync<string>("prices");

        var keys = await FillAsync(i => values.PutAsync($"{i}", "x"));

        Assert.InRange(keys, Limit / 600, Limit / 400);
        Assert.Contains(node.Status().Problems, problem => problem.Code == "latest-full");
        await values.PutAsync("0", "a little longer");
        await node.PublishAsync("timers", "", new() { Delay = TimeSpan.FromDays(1) });
        await node.LeaveTopicAsync("prices", force: true);
        await (await node.OpenLatestAsync<string>("other")).PutAsync("k", new('x', Limit / 2));
    }

    [Fact]
    public async Task Values_cannot_grow_beyond_the_limit_but_can_shrink()
    {
        var node = await StartAsync(Limit);
        var values = await node.OpenLatestAsync<string>("news");
        await values.WriteAsync(Enumerable.Range(0, 100).Select(i => LatestWrite.Put($"{i}", "")));
        var large = new string('x', 10_000);

        var grown = await FillAsync(i => values.PutAsync($"{i}", large));

        Assert.InRange((await values.GetStatusAsync()).MemoryBytes, Limit, Limit * 1.05);
        await values.DeleteAsync("0");
        await values.PutAsync($"{grown}", large);
    }

    [Fact]
    public async Task A_store_above_the_limit_opens_and_keeps_its_values_outside_the_heap()
    {
        var node = await StartAsync(limit: 0);
        var values = await node.OpenLatestAsync("news");
        var random = new Random(1);
        var all = Enumerable.Range(0, 100).ToDictionary(
            i => $"{i:D3}", _ => random.GetItems<byte>([1, 2, 3], 20_000));
        foreach (var some in all.Chunk(5))
        {
            await values.WriteAsync(some.Select(pair => LatestWrite.Put(pair.Key, pair.Value)));
        }

        await values.SnapshotAsync();
        await _cluster.StopAsync(node);

        node = await StartAsync(Limit);
        values = await node.OpenLatestAsync("news");
        await values.DeleteAsync("000");
        await values.SnapshotAsync();

        var read = await values.ListAsync();
        Assert.Equal(all.Values.Skip(1), read.Select(value => value.Value.ToArray()));
        var inArrays = read.Count(value => MemoryMarshal.TryGetArray(value.Value, out _));
        Assert.InRange(inArrays * 20_000, Limit, 3 * Limit);
    }

    [Fact]
    public async Task A_snapshot_shares_the_writes_that_are_in_memory()
    {
        var node = await StartAsync(limit: 0);
        var values = await node.OpenLatestAsync<string>("news");
        await values.PutAsync("k", "v");
        await values.GetAsync("k");
        var view = node.Latest.Find(node.GetTopic(Cluster.Topic).Id)!.View;
        var before = view.FindWinner("k");

        await values.SnapshotAsync();

        Assert.Equal(1, (await values.GetStatusAsync()).Snapshots);
        Assert.Same(before, view.FindWinner("k"));
    }

    [Fact]
    public async Task Canceled_timers_do_not_fill_the_memory()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        var node = await cluster.StartAsync("a", WithLimit(Limit));
        for (var i = 0; i < 150; i++)
        {
            await node.CancelDelayedAsync("news", $"{i}");
        }

        var schedules = await node.OpenLatestAsync(node.LatestTopics.Single().Topic);
        Assert.Equal(150, (await schedules.GetStatusAsync()).Deletions);
        clock.Skip(TimeSpan.FromHours(1));

        await Cluster.UntilAsync(
            async () =>
            {
                await schedules.SnapshotAsync();
                return (await schedules.GetStatusAsync()).MemoryBytes == 0;
            },
            () => "The deletions are still there.");
    }

    private static Func<GossipOptions, GossipOptions> WithLimit(long limit) =>
        options => options with { Sizes = options.Sizes with { LatestMemoryMax = limit } };

    /// <summary>Returns how many writes were accepted.</summary>
    private static async Task<int> FillAsync(Func<int, Task> write)
    {
        var count = 0;
        var refusal = await Assert.ThrowsAsync<GossipException>(async () =>
        {
            for (; count < 1000; count++)
            {
                await write(count);
            }
        });
        Assert.Equal("latest-full", refusal.Code);
        return count;
    }

    private Task<GossipNode> StartAsync(long limit) => _cluster.StartAsync("a", WithLimit(limit));
}
