using Gossip.Actors;
using Gossip.Actors.Messaging.Publishing;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Nodes;

/// <summary>What real nodes remember of members that have left.</summary>
[Slow]
public sealed class MemberExpiryTests
{
    [Fact]
    public async Task A_departed_member_is_forgotten_unless_its_message_ids_are_stored()
    {
        var time = new HurriedTime();
        await using var cluster = new Cluster { Time = _ => time };
        var keeper = await cluster.StartAsync("keeper", null);
        var author = await cluster.StartAsync("author", null, keeper);
        var plain = await cluster.StartAsync("plain", null, keeper);

        // With the header set directly, the second copy is written as in a partition.
        var headers = new Dictionary<string, string> { ["message-id"] = "order-17" };
        await author.PublishAsync("news", "paid", new PublishOptions { Headers = headers });
        await author.PublishAsync("news", "paid", new PublishOptions { Headers = headers });
        await Cluster.ConvergeAsync(2, keeper, author, plain);
        await plain.PublishAsync("news", "last");
        await Cluster.ConvergeAsync(3, keeper, author, plain);
        await WaitForRowsAsync(keeper, author.Did, plain.Did);
        await cluster.StopAsync(author);
        await cluster.StopAsync(plain);
        await cluster.StopAsync(keeper);

        time.Shift = TimeSpan.FromDays(9);
        keeper = await cluster.StartAsync("keeper", null);
        await WaitForRowsAsync(keeper, author.Did);
        var fresh = await cluster.StartAsync("fresh", null, keeper);
        await Cluster.ConvergeAsync(3, keeper, fresh);

        await WaitForRowsAsync(fresh, keeper.Did, author.Did);
        foreach (var node in new[] { keeper, fresh })
        {
            Assert.Equal(
                ["paid", "last"],
                await node.SubscribeAsync<string>("news").Take(2).Select(m => m.Value)
                    .ToListAsync());
        }
    }

    private static Task WaitForRowsAsync(GossipNode node, params Did[] members) =>
        Cluster.UntilAsync(
            async () => (await ((IMessageIdStore)GossipSetup.Of(node.System)!.Resources.Store)
                .ReadMembersAsync(default)).Select(row => row.Key).ToHashSet().SetEquals(members),
            () => "the node has stored other members");

    /// <summary>Shortens the waits between two sweeps.</summary>
    private sealed class HurriedTime : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var isSweep =
                dueTime == MessageIdUpkeep.FirstDelay || dueTime == MemberHistory.RenewalInterval;
            return base.CreateTimer(
                callback, state, isSweep ? TimeSpan.FromMilliseconds(200) : dueTime, period);
        }
    }
}
