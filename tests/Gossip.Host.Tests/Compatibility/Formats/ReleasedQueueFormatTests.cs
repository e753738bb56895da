using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the offline queues of MQTT sessions.</summary>
[Slow]
public sealed class ReleasedQueueFormatTests() : ReleasedFormat("mqtt-queues")
{
    private static readonly SessionRecord Sleeper = new(new("plant/1", "meter/2"), 1, 1)
    {
        Cursor = "start",
        Subscriptions = [new("b/#", 1), new("a/+", 2), new("c", 0), new("$share/crew/d", 1)],
    };

    private protected override async Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var message = new Message<byte[]>("21.5"u8.ToArray())
        {
            Id = "id",
            Slot = "AsJkLTHIfnYvBwk09ulSZM-gpEJMlMJLfINAM2u4AtnW8DG4Xth5EdM.7.2",
            Cursor = "cursor",
            Headers = new Dictionary<string, string> { ["subject"] = "a.1", ["to"] = "Zoë" },
        };
        var empty = OfflineQueue.EmptyFor(Sleeper);
        var full = (empty with { End = "end", Missed = 300, IsFull = true })
            .Add(Copy(message, needsCorrection: false))
            .Add(Copy(message, needsCorrection: true));
        return
        [
            await WriteAsync(empty) with { Name = "empty" },
            await WriteAsync(full) with { Name = "full" },
        ];
    }

    private protected override async Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded)
    {
        await using var rig = await ClientsTopicRig.StartWithAsync(recorded);
        var queue = await new QueueStore(rig.Topic.Values).FindAsync(Sleeper.Client, default);

        Assert.NotNull(queue);
        Assert.True(queue.HasFiltersOf(Sleeper));
        Assert.Equal(Sleeper.Client, QueueStore.ClientOf(recorded.Key!));

        // A queue keeps its messages as bytes, so writing it again would not decode them.
        Assert.All(queue.Messages, queued =>
            Assert.Equal(queued.Bytes, Copy(queued.ToMessage(), queued.NeedsCorrection).Bytes));
        return await WriteAsync(queue);
    }

    private static QueuedMessage Copy(Message<byte[]> message, bool needsCorrection)
    {
        var content = new Publication("a/1", message.Value, message.Headers);
        var placed = new PlacedMessage(content, TopicPlace.Beginning, new(message));
        return QueuedMessage.Of(placed with { Correction = needsCorrection ? content : null });
    }

    private static async Task<RecordedMessage> WriteAsync(OfflineQueue queue)
    {
        await using var rig = await ClientsTopicRig.StartAsync();
        await new QueueStore(rig.Topic.Values).SaveAsync(Sleeper, queue, default);
        return await rig.ReadSingleValueAsync();
    }
}
