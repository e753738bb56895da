using Gossip.Actors;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Erasing;

/// <summary>Messages such as "ann-secret-1", whose partition key is their first word.</summary>
internal static class Customers
{
    public const string Topic = "news";

    /// <summary>Publishes the messages as one entry.</summary>
    public static Task<IReadOnlyList<PublishReceipt>> PublishAsync(
        IGossipPublisher node, params IEnumerable<string> texts) =>
        node.PublishBatchAsync(Topic, texts.Select(MessageOf));

    public static OutgoingMessage MessageOf(string text) =>
        OutgoingMessage.Of(text) with { PartitionKey = text.Split('-')[0] };

    public static async Task<List<Message<string>>> ReadAsync(GossipNode node) =>
        await node.SubscribeAsync<string>(Topic, new() { StopAtEnd = true }).ToListAsync();

    public static async Task UntilStoredAsync(GossipNode node, params string[] texts)
    {
        List<string> found = [];
        await Cluster.UntilAsync(
            async () => (found = [.. (await ReadAsync(node)).Select(message => message.Value)])
                .SequenceEqual(texts),
            () => $"The node has {string.Join(", ", found)}.");
    }

    /// <summary>Starts a group that makes a dead letter of each message that contains "bad".
    /// </summary>
    public static Task<ConsumerGroupWorker> StartFailingAsync(GossipNode node) =>
        node.Groups.JoinAsync<string>(
            Topic, "billing",
            (message, _) => message.Value.Contains("bad", StringComparison.Ordinal)
                ? throw new InvalidOperationException($"Cannot bill {message.Value}.")
                : Task.CompletedTask,
            new() { MaxAttempts = 1, JoinTimeout = TimeSpan.FromSeconds(0.2) });

    public static Task UntilLettersAsync(GossipNode node, int count) => Cluster.UntilAsync(
        async () => (await node.Groups.FindAsync(Topic, "billing"))?.DeadLetters == count,
        () => $"The group does not have {count} dead letters.");
}
