using System.Text;
using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>
/// The topic of the release fixtures that has message ids, consumer groups and a cursor. The
/// release writer compiles this file against 0.2.0 and later releases.
/// </summary>
internal static class ReleaseOrders
{
    public const string Topic = "orders";

    /// <summary>Holds the cursor of a reader of the orders, as an application would.</summary>
    public const string Cursors = "cursors";

    public const string Prefix = "orders ";

    /// <summary>Publishes with message ids. A later call returns the same receipts.</summary>
    public static async Task<List<PublishReceipt>> PublishAsync(GossipNode node)
    {
        List<PublishReceipt> receipts = [];
        foreach (var order in new[] { "paid", "mistaken", "hopeless" })
        {
            receipts.Add(await node.PublishAsync(
                Topic,
                order,
                new() { MessageId = order, PartitionKey = order, Subject = $"orders.{order}" }));
        }

        string[] lines = ["line 1", "line 2", "line 3"];
        receipts.AddRange(await node.PublishManyAsync(
            Topic, lines, new() { MessageId = "lines", PartitionKey = "lines" }));
        return receipts;
    }

    /// <summary>Starts a worker that gives up on a message at its first failure.</summary>
    public static Task<ConsumerGroupWorker> JoinAsync(GossipNode node, string group) =>
        node.Groups.JoinAsync(
            Topic,
            group,
            new()
            {
                MaxAttempts = 1,
                JoinTimeout = TimeSpan.Zero,
                LeaveTimeout = TimeSpan.Zero,
                AckTimeout = Timeout.InfiniteTimeSpan,
            });

    public static string TextOf(FetchedMessage fetched) =>
        Encoding.UTF8.GetString(fetched.Message.Value.Span);

    /// <summary>Describes what the node has stored about its groups.</summary>
    public static List<string> DescribeGroups(GossipNode node) =>
    [
        .. node.Groups.List().Select(group => $"{Prefix}group {group.Name} lag={group.Lag} "
            + $"dead-letters={group.DeadLetters} duplicates={group.Duplicates} "
            + $"lost={group.LostEntries}"),
    ];

    /// <summary>
    /// Continues each publisher and reader where it stopped, and describes what it gets. This
    /// changes the store, so it gives the same result only once.
    /// </summary>
    public static async Task<List<string>> ContinueAsync(GossipNode node)
    {
        using var deadline = new CancellationTokenSource(ReleaseNode.Patience, TimeProvider.System);
        var stop = deadline.Token;
        List<string> lines = [.. (await PublishAsync(node)).Select(r => $"retry gets {r.Id}")];
        var cursor = await node.SubscribeAsync<string>(Cursors, null, stop).FirstAsync(stop);
        var afterCursor = await ReadNextAsync(new() { Start = StartAt.After(cursor.Value) });
        lines.Add($"cursor continues with '{afterCursor}'");
        var afterAcknowledged = await ReadNextAsync(new() { Name = "printer" });
        lines.Add($"subscription continues with '{afterAcknowledged}'");
        foreach (var group in node.Groups.List().Select(group => group.Name))
        {
            var retried = await node.Groups.RetryDeadLettersAsync(Topic, group, stop);
            lines.Add($"{group} sends {retried.SentBack} back");
            var handled = await HandleTheRestAsync(node, group, stop);
            lines.Add($"{group} handles {string.Join(", ", handled)}");
        }

        return [.. lines.Select(line => Prefix + line)];

        async Task<string> ReadNextAsync(SubscribeOptions options) =>
            (await node.SubscribeAsync<string>(Topic, options, stop).FirstAsync(stop)).Value;
    }

    private static async Task<List<string>> HandleTheRestAsync(
        GossipNode node, string group, CancellationToken stop)
    {
        List<string> handled = [];
        await using var worker = await JoinAsync(node, group);
        do
        {
            var fetched = await worker.FetchAsync(10, TimeSpan.FromMilliseconds(100), stop);
            handled.AddRange(fetched.Select(TextOf));
            await worker.AcknowledgeAsync(fetched.Select(message => message.Token), stop);
        }
        while (node.Groups.Find(Topic, group)!.Lag > 0 || handled.Count == 0);

        return [.. handled.Order(StringComparer.Ordinal)];
    }
}
