using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>A whole node that starts once with its wall clock far ahead.</summary>
[Row("E3")]
[Slow]
public sealed class WrongClockTests
{
    private const int Entries = 2100;

    [Fact]
    public async Task It_keeps_what_it_has_and_says_why()
    {
        await using var store = new MemoryStore();
        await using (var right = await StartAsync(store, TimeProvider.System))
        {
            for (var i = 0; i < Entries; i++)
            {
                await Cluster.PublishAsync(right, $"{i}");
            }
        }

        var clock = new ShiftedClock { Shift = TimeSpan.FromDays(400) };
        await using var wrong = await StartAsync(store, clock);
        await Cluster.UntilAsync(
            () => Task.FromResult(wrong.Status().ForgettingSuspended is not null),
            () => "nothing is said of the clock");
        Assert.Contains("400.0 days", wrong.Status().ForgettingSuspended);
        Assert.Equal(Entries, (await Cluster.StatusAsync(wrong)).Statistics.Entries);
    }

    [Fact]
    public async Task Peers_see_its_offset_and_its_timestamps_follow_the_corrected_clock()
    {
        var clock = new ShiftedClock { Shift = TimeSpan.FromDays(400) };
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false)
        {
            Time = name => name == "wrong" ? clock : TimeProvider.System,
            Tune = (_, options) => options with
            {
                Times = options.Times with { PingInterval = TimeSpan.FromMilliseconds(200) },
            },
        };
        var peer = await cluster.StartAsync("peer", null);
        var wrong = await cluster.StartAsync("wrong", null, peer);
        await Cluster.PublishAsync(wrong, "ahead");
        await OffsetAsync(peer, days: 400);
        await OffsetAsync(wrong, days: -400);

        // The peer is no member, so only the operator can say which of the two times is right.
        clock.Shift = TimeSpan.Zero;
        Assert.True(wrong.ConfirmClock());
        await Cluster.PublishAsync(wrong, "corrected");

        await OffsetAsync(peer, days: 0);
        await OffsetAsync(wrong, days: 0);
        await Cluster.ConvergeAsync(2, peer, wrong);
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var headers = (await peer.ReadAsync(Cluster.Topic, 0, 9, default))
            .Select(delivered => delivered.Entry.Header).ToList();
        Assert.Equal([400, 0], headers.Select(header => DaysIn(header.Time - now)));
        Assert.NotEqual(headers[0].Log, headers[1].Log);
    }

    private static int DaysIn(long milliseconds) =>
        (int)Math.Round(TimeSpan.FromMilliseconds(milliseconds).TotalDays);

    private static Task OffsetAsync(GossipNode node, int days) => Cluster.UntilAsync(
        () => Task.FromResult(
            node.Peers().Any(peer => peer.ClockOffset is { } offset && DaysIn(offset) == days)),
        () => string.Join("; ", node.Peers()));

    private static Task<GossipNode> StartAsync(MemoryStore store, TimeProvider time) =>
        GossipNode.StartAsync(
            new()
            {
                AllowInMemory = true,
                Listen = null,
                Topics = [Cluster.Topic],
                Retention = new()
                {
                    Keep = TimeSpan.FromHours(1),
                    SweepInterval = TimeSpan.FromMilliseconds(100),
                },
            },
            new() { Store = store },
            NullLoggerFactory.Instance,
            time,
            CancellationToken.None);
}
