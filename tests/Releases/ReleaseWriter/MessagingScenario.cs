using System.Diagnostics;
using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>Writes groups, message ids, cursors and an outbox.</summary>
internal static class MessagingScenario
{
    private const string Events = "events";

    public static async Task WriteAsync(GossipOptions options)
    {
        await using var release = await StartAsync(options);
        var node = release.Node;
        await ReleaseOrders.PublishAsync(node);
        await ReadHalfOfTheBatchAsync(node);
        await RunBillingAsync(node);
        await node.Groups.ResetAsync(ReleaseOrders.Topic, "audit", StartAt.Now);
        await node.PublishAsync(ReleaseOrders.Topic, "new");
        await RunOutboxAsync(node, options.DataDirectory!);
    }

    /// <summary>Leaves commits in the write-ahead log and in the table of recent commits.</summary>
    public static async Task PublishAndDieAsync(GossipOptions options)
    {
        var release = await StartAsync(options);
        for (var number = 1; number <= 30; number++)
        {
            await release.Node.PublishAsync(
                ReleaseOrders.Topic, $"{number}", new() { MessageId = $"order-{number}" });
        }

        Process.GetCurrentProcess().Kill();
    }

    /// <summary>Message ids count for a day, so the clock is just behind that of the tests.
    /// </summary>
    private static Task<ReleaseNode> StartAsync(GossipOptions options) =>
        ReleaseNode.StartAsync(options, new ReleaseClock(TimeSpan.FromHours(-1)));

    private static async Task ReadHalfOfTheBatchAsync(GossipNode node)
    {
        await foreach (var message in
            node.SubscribeAsync<string>(ReleaseOrders.Topic, new() { Name = "printer" }))
        {
            if (message.Value == "line 2")
            {
                await message.AcknowledgeAsync();
                await node.PublishAsync(ReleaseOrders.Cursors, message.Cursor);
                return;
            }
        }
    }

    /// <summary>
    /// Leaves two dead letters that were sent back, one that was not, and a batch of which only the
    /// first message is handled.
    /// </summary>
    private static async Task RunBillingAsync(GossipNode node)
    {
        const string Group = "billing";
        await using var worker = await ReleaseOrders.JoinAsync(node, Group);
        await SettleAsync(worker, accept: ["paid", "line 1"], reject: ["mistaken", "hopeless"]);
        await WaitForDeadLettersAsync(2);
        await node.Groups.RetryDeadLettersAsync(ReleaseOrders.Topic, Group);
        await SettleAsync(worker, accept: ["mistaken"], reject: ["hopeless"]);
        await WaitForDeadLettersAsync(1);

        Task WaitForDeadLettersAsync(int count) => Scenario.UntilAsync(
            $"there are {count} dead letters",
            () => node.Groups.Find(ReleaseOrders.Topic, Group)!.DeadLetters == count);
    }

    /// <summary>The worker keeps all other messages, so they stay unfinished.</summary>
    private static async Task SettleAsync(
        ConsumerGroupWorker worker, HashSet<string> accept, HashSet<string> reject)
    {
        while (accept.Count + reject.Count > 0)
        {
            foreach (var fetched in await worker.FetchAsync(10, TimeSpan.FromSeconds(1)))
            {
                var text = ReleaseOrders.TextOf(fetched);
                if (accept.Remove(text))
                {
                    await worker.AcknowledgeAsync([fetched.Token]);
                }
                else if (reject.Remove(text))
                {
                    await worker.RejectAsync([fetched.Token], "The order is not valid.");
                }
            }
        }
    }

    private static async Task RunOutboxAsync(GossipNode node, string dataDirectory)
    {
        await using (var running = new ReleaseOutbox(dataDirectory))
        {
            await running.StoreAsync("placed", "paid");
            running.Start(node, Events);
            await node.SubscribeAsync<string>(Events).FirstAsync(m => m.Value == "paid");

            // The outbox stores its progress after it has published. The report shows that it did.
            await Task.Delay(TimeSpan.FromSeconds(5), TimeProvider.System);
        }

        await using var stopped = new ReleaseOutbox(dataDirectory);
        await stopped.StoreAsync(ReleaseOutbox.LastEvent);
    }
}
