using System.Diagnostics;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Trials;

/// <summary>
/// Compares saving an order and a message with saving an order and an invoice. The time for the
/// messages ends when the outbox is empty. The rates are medians of alternating rounds.
/// </summary>
internal sealed class Throughput(Shop shop, ShopInstance app, int seconds)
{
    private const int Callers = 32;
    private const int Rounds = 3;

    private int _orders;
    private int _backlog;

    public static async Task<string> RunAsync(Shop shop, int seconds)
    {
        await using var probe = shop.Open();
        if (probe.Database.IsSqlite())
        {
            // This provider blocks its callers, which would otherwise wait for new threads.
            ThreadPool.SetMinThreads(2 * Callers, 2 * Callers);
        }

        var benchmark = new Throughput(shop, await shop.StartAsync(), seconds);
        List<double> plain = [];
        List<double> outbox = [];
        for (var round = 0; round <= Rounds; round++)
        {
            plain.Add(await benchmark.MeasureAsync(
                (db, order) => db.Add(new Invoice { OrderId = order.Id })));
            outbox.Add(await benchmark.MeasureAsync((db, order) => db.Publish("orders", order)));
            Console.WriteLine(
                $"Round {round}: {plain[^1]:F0}/s and {outbox[^1]:F0}/s. "
                + $"{benchmark._backlog} rows were left when the callers stopped.");
        }

        return $"Two rows: {Median(plain):F0}/s. A row and a message: {Median(outbox):F0}/s. "
            + $"Ratio: {Median(outbox) / Median(plain):F2}.";

        // Round 0 warms up.
        static double Median(List<double> rates) => rates.Skip(1).Order().ElementAt(Rounds / 2);
    }

    private async Task<double> MeasureAsync(Action<ShopContext, Order> addSecond)
    {
        var before = _orders;
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(i => Task.Run(() => SaveAsync(i))));
        await using var reader = shop.Open();
        _backlog = await reader.Outbox.CountAsync();
        await shop.WaitForRowsAsync(0);
        return (_orders - before) / watch.Elapsed.TotalSeconds;

        async Task SaveAsync(int customer)
        {
            while (watch.Elapsed.TotalSeconds < seconds)
            {
                await using var db = app.Open();
                var number = Interlocked.Increment(ref _orders);
                addSecond(db, db.Add(new Order { Customer = customer, Number = number }).Entity);
                await db.SaveChangesAsync();
            }
        }
    }
}
