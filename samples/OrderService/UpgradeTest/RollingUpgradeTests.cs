using System.Net;
using System.Runtime.Versioning;
using Microsoft.Data.Sqlite;
using OrderService.Projections;
using Xunit;
using Xunit.Abstractions;

namespace OrderService.UpgradeTest;

/// <summary>Upgrades three processes from version 1 to version 2 while they take orders.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(nameof(Shop))]
public sealed class RollingUpgradeTests : IDisposable
{
    private static readonly TimeSpan Outage = TimeSpan.FromMinutes(1);

    private readonly Shop _shop;
    private readonly ITestOutputHelper _output;
    private readonly Instance[] _all;
    private readonly string _token;

    public RollingUpgradeTests(ITestOutputHelper output)
    {
        (_output, _shop) = (output, new(output));
        (_all, _token) = (_shop.All, _shop.OperatorToken);
    }

    [Fact]
    public async Task All_projections_end_equal_despite_a_kill_and_a_database_outage()
    {
        var (first, second, third) = (_all[0], _all[1], _all[2]);
        Array.ForEach(_all, instance => instance.Start(Instance.Version1, seed: first, _all));
        await using var customers = new Customers(_all);
        await WaitUntilListedAsync(await customers.PlaceAsync(first), _all);
        await Task.WhenAll(_all.Select(instance => instance.WaitForHealthAsync("Healthy")));

        Step("The database of the third instance's order list becomes unavailable.");
        await using var outage = await LockAsync(Path.Combine(third.Folder, "order-list.db"));
        var minute = Task.Delay(Outage, TimeProvider.System);
        await third.WaitForHealthAsync("Degraded");
        await AssertOnlyOperatorsAreAdmittedAsync(third);

        Step("The first instance is upgraded, and publishes a type that the others do not know.");
        var oldOrder = await customers.PlaceAsync(first);
        await first.StopAsync();
        first.Start(Instance.Version2, seed: third, _all);
        await customers.CancelAsync(first, oldOrder);
        await WaitUntilListedAsync(await customers.PlaceAsync(first), first, second);

        // A busy instance answers 503, so the questions are repeated.
        await Wait.UntilAsync(async () =>
        {
            Assert.False((await RowAsync(second, oldOrder)).IsCancelled);
            Assert.True((await RowAsync(first, oldOrder)).IsCancelled);
        });

        Step("The second instance is killed just after an order, and comes back as version 2.");
        var lastOrder = await customers.PlaceAsync(second);
        second.Kill();
        second.Start(Instance.Version2, seed: first, _all);
        await second.WaitForHealthAsync("Healthy");
        await customers.CancelAsync(first, lastOrder);

        Step("The third instance is upgraded while its database is still unavailable.");
        await third.WaitForLogAsync("sales.*order-cancelled");
        await third.StopAsync();
        third.Start(Instance.Version2, seed: first, _all);
        await customers.CancelAsync(second, await customers.PlaceAsync(third));
        await Wait.UntilAsync(async () =>
            Assert.Equal(3, (await third.GetAsync<SalesFigures>("/sales")).Cancelled));
        await third.WaitForHealthAsync("Degraded");

        // Equal figures could also come from a replay of the whole topic, without the old state.
        await third.WaitForLogAsync("sales .* replayed from position [1-9]");

        Step("The upgrade is complete.");
        await customers.DisposeAsync();
        await minute;
        await outage.CloseAsync();

        Step("The database is back.");
        await Wait.UntilAsync(() => Shop.AssertProjectionsAsync(customers, _all));
        await Task.WhenAll(_all.Select(instance => instance.WaitForHealthAsync("Healthy")));
        Step($"All instances report {await first.GetAsync<SalesFigures>("/sales")}.");
        await Task.WhenAll(_all.Select(instance => instance.StopAsync()));
    }

    public void Dispose() => _shop.Dispose();

    private static async Task<OrderRow> RowAsync(Instance instance, string id) => Assert.Single(
        await instance.GetAsync<List<OrderRow>>("/orders"), row => row.OrderId == id);

    private static Task WaitUntilListedAsync(string id, params Instance[] instances) =>
        Task.WhenAll(instances.Select(instance => Wait.UntilAsync(() => RowAsync(instance, id))));

    /// <summary>No other process can read or write until the connection is closed.</summary>
    private static async Task<SqliteConnection> LockAsync(string file)
    {
        var connection = new SqliteConnection($"Data Source={file}; Pooling=false");
        await connection.OpenAsync();
        await using var command = new SqliteCommand("BEGIN EXCLUSIVE", connection);
        await command.ExecuteNonQueryAsync();
        return connection;
    }

    private async Task AssertOnlyOperatorsAreAdmittedAsync(Instance instance)
    {
        foreach (var token in new[] { null, "wrong", _token })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/gossip/actors");
            request.Headers.Authorization = token is null ? null : new("Bearer", token);
            using var response = await instance.Http.SendAsync(request);
            Assert.Equal(
                token == _token ? HttpStatusCode.OK : HttpStatusCode.Unauthorized,
                response.StatusCode);
        }
    }

    private void Step(string text) =>
        _output.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {text}");
}
