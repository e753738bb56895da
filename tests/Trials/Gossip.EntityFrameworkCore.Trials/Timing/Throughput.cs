using System.Diagnostics;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Compares saving an order and a message with saving an order and an invoice. The time for the
/// messages ends when the outbox is empty. The rates are medians of alternating rounds.
/// </summary>
internal sealed class Throughput(Shop shop, ShopInstance app, int seconds, int callers)
{
    private const int Rounds = 3;

    private int _orders;

    public static async Task<string> RunAsync(Shop shop, int seconds, int callers)
    {
        await using var probe = shop.Open();
        if (probe.Database.IsSqlite())
        {
            // This provider blocks its callers, which would otherwise wait for new threads.
            ThreadPool.SetMinThreads(callers + 32, callers + 32);
        }

        var benchmark = new Throughput(shop, await shop.StartAsync(), seconds, callers);
        List<double> plain = [];
        List<double> outbox = [];
        for (var round = 0; round <= Rounds; round++)
        {
            var lag = new RelayLag();
            plain.Add(await benchmark.MeasurePlainAsync());
            outbox.Add(await benchmark.MeasureOutboxAsync(lag));
            Console.WriteLine($"Round {round}: {plain[^1]:F0}/s and {outbox[^1]:F0}/s. {lag}");
        }

        return $"Two rows: {Median(plain):F0}/s. A row and a message: {Median(outbox):F0}/s. "
            + $"Ratio: {Median(outbox) / Median(plain):F2}.";

        // Round 0 warms up.
        static double Median(List<double> rates) => rates.Skip(1).Order().ElementAt(Rounds / 2);
    }

    private Task<double> MeasurePlainAsync() => MeasureAsync(
        () => RunCallersAsync((db, order) => db.Add(new Invoice { OrderId = order.Id }), _ => { }));

    private Task<double> MeasureOutboxAsync(RelayLag lag) => MeasureAsync(() => lag.WatchAsync(
        shop, app.Node,
        () => RunCallersAsync((db, order) => db.Publish("orders", order), lag.NoteCommit)));

    private async Task<double> MeasureAsync(Func<Task> run)
    {
        var before = _orders;
        var watch = Stopwatch.StartNew();
        await run();
        await shop.WaitForRowsAsync(0);
        return (_orders - before) / watch.Elapsed.TotalSeconds;
    }

    private Task RunCallersAsync(Action<ShopContext, Order> addSecond, Action<Order> onSaved)
    {
        var watch = Stopwatch.StartNew();
        return Task.WhenAll(Enumerable.Range(0, callers).Select(i => Task.Run(() => SaveAsync(i))));

        async Task SaveAsync(int customer)
        {
            while (watch.Elapsed.TotalSeconds < seconds)
            {
                await using var db = app.Open();
                var number = Interlocked.Increment(ref _orders);
                var order = db.Add(new Order { Customer = customer, Number = number }).Entity;
                addSecond(db, order);
                await db.SaveChangesAsync();
                onSaved(order);
            }
        }
    }
}
