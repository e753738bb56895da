using Gossip.Actors;
using static Gossip.Tests.Releases.ReleaseDelayed;

namespace Gossip.Tests.Releases;

/// <summary>Writes delayed messages that wait, that were replaced, and that were canceled.
/// </summary>
internal static class DelayedScenario
{
    public static async Task WriteAsync(GossipNode node)
    {
        await node.PublishAsync(Topic, "waiting", After(hours: 3, "waiting") with
        {
            Subject = "reminders.invoice",
            PartitionKey = "customer-7",
            Headers = new Dictionary<string, string> { ["to"] = "Zoë" },
            TimeToLive = TimeSpan.FromDays(1),
        });

        await node.PublishAsync(Topic, "original", After(hours: 2, "replaced"));
        await node.CancelDelayedAsync(Topic, "replaced");
        await node.PublishAsync(Topic, "replacement", After(hours: 4, "replaced"));

        await node.PublishAsync(Topic, "canceled", After(hours: 2, "canceled"));
        await node.CancelDelayedAsync(Topic, "canceled");
        await node.PublishAsync(Topic, "unwanted", After(hours: 2, "unwanted"));

        // The order of these messages differs from that of their ids.
        await node.PublishBatchAsync(
            Topic,
            [
                OutgoingMessage.Of("first of a batch") with { MessageId = "b" },
                OutgoingMessage.Of("second of a batch") with { MessageId = "a" },
            ],
            new() { Delay = TimeSpan.FromHours(2) });
        await node.PublishAsync(Topic, Last, After(hours: 5, Last));
        await WriteKeysAsync(node);
    }

    private static async Task WriteKeysAsync(GossipNode node)
    {
        await PublishAsync("key/replaced", "replaced-by-key");
        await PublishAsync("key/replaced", "replacement-by-key");

        await PublishAsync("key/reused", "canceled-by-key");
        await node.CancelDelayedAsync(Topic, "key/reused");
        await PublishAsync("key/reused", "reuses-a-key");

        await PublishAsync("key/unwanted", "unwanted-with-a-key");

        Task PublishAsync(string key, string id) =>
            node.PublishAsync(Topic, id, After(hours: 4, id) with { DelayKey = key });
    }

    private static PublishOptions After(int hours, string id) =>
        new() { Delay = TimeSpan.FromHours(hours), MessageId = id };
}
