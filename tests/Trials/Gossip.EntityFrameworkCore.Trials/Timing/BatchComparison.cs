using System.Diagnostics;
using Gossip.Actors;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Lets a handler of batches and a handler of single messages, both with the inbox and otherwise
/// with the default options, work off backlogs in alternating pairs.
/// </summary>
internal static class BatchComparison
{
    private const int BatchSize = 500;
    private const int Customers = 10_000;
    private const int WarmUpPairs = 3;
    private const string Outputs = "invoices";

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    public static async Task<string> RunAsync(Shop shop, int pairs)
    {
        // SQLite blocks its callers, which would otherwise wait for new threads.
        ThreadPool.SetMinThreads(64, 64);
        var app = shop.Add();
        var gossip = app.Registrations.UseInbox<ShopContext>();
        string[] kinds = ["saves", "publishes"];
        foreach (var kind in kinds)
        {
            gossip.WithConsumerGroup<SingleHandler, Order>($"single/{kind}", "shop")
                .WithConsumerGroup<BatchHandler, Order>(
                    $"batches/{kind}", "shop", new() { MaxBatchSize = BatchSize });
        }

        await app.StartAsync();
        List<string> lines = [];
        foreach (var kind in kinds)
        {
            List<(double Single, double Batches)> rates = [(100, 1000)];
            while (rates.Count <= WarmUpPairs + pairs)
            {
                var single = await MeasureAsync($"single/{kind}", rates[^1].Single);
                rates.Add((single, await MeasureAsync($"batches/{kind}", rates[^1].Batches)));
            }

            lines.Add($"Batches of {BatchSize}, with a handler that {kind}, {pairs} pairs:");
            lines.Add(InboxComparison.Compare(
                "Messages a second", "single messages", rates[^pairs..]));
        }

        return string.Join('\n', lines);

        // The time ends when all handlers have committed and all outputs are published.
        async Task<double> MeasureAsync(string topic, double lastRate)
        {
            var count = (int)Math.Ceiling(lastRate * Round.TotalSeconds / BatchSize) * BatchSize;
            await using var db = shop.Open();
            var (before, watch) = (await db.Invoices.CountAsync(), Stopwatch.StartNew());
            var orders =
                Enumerable.Range(0, count).Select(i => new Order { Customer = i % Customers });
            await app.Node.PublishManyAsync(topic, orders);
            await app.Node.Groups.WaitUntilIdleAsync(topic, "shop");
            while (await db.Outbox.AnyAsync())
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
            }

            var rate = count / watch.Elapsed.TotalSeconds;
            return await db.Invoices.CountAsync() == before + count
                ? rate
                : throw new InvalidOperationException("An invoice is missing or repeated.");
        }
    }

    private static void Handle(ShopContext db, Message<Order> message)
    {
        db.Invoices.Add(new() { OrderId = message.Value.Id });
        if (message.Topic.EndsWith("publishes", StringComparison.Ordinal))
        {
            db.Publish(Outputs, message.Value);
        }
    }

    private sealed class SingleHandler(ShopContext db) : IMessageHandler<Order>
    {
        public Task HandleAsync(Message<Order> message, CancellationToken cancellationToken)
        {
            Handle(db, message);
            return Task.CompletedTask;
        }
    }

    private sealed class BatchHandler(ShopContext db) : IBatchHandler<Order>
    {
        public Task HandleAsync(
            IReadOnlyList<Message<Order>> messages, CancellationToken cancellationToken)
        {
            foreach (var message in messages)
            {
                Handle(db, message);
            }

            return Task.CompletedTask;
        }
    }
}
