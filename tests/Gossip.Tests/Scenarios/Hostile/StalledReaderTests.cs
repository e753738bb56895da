using Gossip.Actors.Protocol;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Hostile;

/// <summary>A peer that takes nothing holds a burst of pushes only for a moment.</summary>
[Slow]
public sealed class StalledReaderTests
{
    [Fact]
    public async Task A_burst_that_a_peer_does_not_take_is_cut_to_the_send_queue()
    {
        await using var cluster = new Cluster();
        var node = await cluster.StartAsync("node", options => options with
        {
            Sizes = options.Sizes with { SendQueueBytesMax = 1024 * 1024 },
            Times = options.Times with
            {
                WriteTimeout = TimeSpan.FromMinutes(10),
                IdleTimeout = TimeSpan.FromMinutes(10),
            },
        });
        await using var peer = await HostilePeer.MeetAsync(node);
        await Cluster.UntilAsync(
            async () =>
            {
                await Cluster.PublishAsync(node, "small");
                return peer.Heard.OfType<GossipMessage.Announcement>().Any();
            },
            () => "nothing is pushed");
        peer.StopGranting();

        // Window and queue take a third of this, and the burst would take all.
        for (var i = 0; i < 24; i++)
        {
            await Cluster.PublishAsync(node, new string('x', 250_000));
        }

        await Cluster.UntilAsync(
            async () =>
            {
                await peer.SayAsync(new GossipMessage.Ping(1));
                var queue = node.Limits().Single(limit => limit.Limit == LimitKind.SendQueue);
                Assert.True(queue.Use <= queue.Max, $"{queue}");
                return queue is { Rejected: > 0, Option: "sizes.send-queue-bytes-max" }
                    && node.Status().RecentRefusals.Any(
                        line => line.Contains(peer.Keys.Self.Tail) && line.Contains("has to pull"));
            },
            () => "the burst is still queued");
        Assert.False(peer.IsEnded);
    }
}
