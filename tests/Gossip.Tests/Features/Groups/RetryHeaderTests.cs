using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Groups;

/// <summary>The headers that mark a message as published again for one consumer group.</summary>
[Row("G23")]
public sealed class RetryHeaderTests
{
    private readonly GroupRig _rig = new();

    [Fact]
    public async Task A_publisher_cannot_hide_its_message_from_other_readers()
    {
        await using var cluster = new Cluster(onDisk: false);
        var node = await cluster.StartAsync("a", null);
        var other = new GroupId(TopicId.OfPublic(Cluster.Topic), "other");
        var marked = RepublishedMessage.Of(new("hidden"u8.ToArray()), "", other);
        var options = new PublishOptions { Headers = marked.Headers.ToDictionary() };

        await node.PublishAsync("news", "hidden", options);
        await node.PublishAsync("news", "hidden", options with { MessageId = "1" });

        await _rig.JoinAsync(node, "a");
        await node.Groups.WaitUntilIdleAsync("news", "invoicing")
            .WaitAsync(TimeSpan.FromMinutes(2), TimeProvider.System);
        Assert.Equal(["hidden", "hidden"], _rig.Messages);
    }
}
