using System.Collections.Concurrent;
using System.Net;
using OrderService.Orders;
using OrderService.Projections;
using Xunit;

namespace OrderService.UpgradeTest;

/// <summary>Places orders at all instances, and remembers what the service has promised.</summary>
internal sealed class Customers : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, OrderRow> _confirmed = [];
    private readonly ConcurrentDictionary<string, decimal> _sent = [];
    private readonly Task _running;
    private volatile bool _isStopping;
    private int _count;

    public Customers(IEnumerable<Instance> instances) =>
        _running = Task.WhenAll(instances.Select(KeepOrderingAsync));

    /// <summary>Places one more order, as soon as the instance accepts it.</summary>
    public async Task<string> PlaceAsync(Instance instance)
    {
        string? id = null;
        await Wait.UntilAsync(async () => Assert.NotNull(id = await TryPlaceAsync(instance)));
        return id!;
    }

    public Task CancelAsync(Instance instance, string id) => Wait.UntilAsync(async () =>
    {
        using var response = await instance.Http.PostAsync($"/orders/{id}/cancel", null);
        Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
        _confirmed[id] = _confirmed[id] with { IsCancelled = true };
    });

    /// <summary>
    /// Every confirmed order must be listed as it was confirmed. An order whose answer was lost may
    /// be listed too. No order is listed twice, and none is invented.
    /// </summary>
    public void AssertComplete(List<OrderRow> rows)
    {
        Assert.Empty(_confirmed.Values.Except(rows));
        Assert.Distinct(rows.Select(row => row.Customer));
        Assert.All(rows.Except(_confirmed.Values), row =>
            Assert.Equal((_sent[row.Customer], false), (row.Amount, row.IsCancelled)));
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
    }

    private async Task KeepOrderingAsync(Instance instance)
    {
        while (!_isStopping)
        {
            await TryPlaceAsync(instance);
            await Task.Delay(Pause, TimeProvider.System);
        }
    }

    private async Task<string?> TryPlaceAsync(Instance instance)
    {
        var number = Interlocked.Increment(ref _count);
        var order = new PlaceOrder($"customer {number}", number + 0.25m);
        _sent[order.Customer] = order.Amount;
        try
        {
            using var response = await instance.Http.PostAsJsonAsync("/orders", order);
            response.EnsureSuccessStatusCode();
            var id = (await response.Content.ReadFromJsonAsync<OrderPlaced>())!.OrderId;
            Assert.True(_confirmed.TryAdd(id, new(id, order.Customer, order.Amount, false)));
            return id;
        }
        catch (HttpRequestException e)
            when (e.StatusCode is null or HttpStatusCode.ServiceUnavailable)
        {
            return null; // The instance is starting, stopping or dead.
        }
    }
}
