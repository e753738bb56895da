using System.Net;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;
using OrderService.Invoices;
using OrderService.Projections;
using Xunit.Abstractions;

namespace OrderService.UpgradeTest;

/// <summary>Upgrades three processes from version 1 to version 2 while they take orders.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class RollingUpgradeTests : IDisposable
{
    private static readonly TimeSpan Outage = TimeSpan.FromMinutes(1);

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("order-service-");
    private readonly ITestOutputHelper _output;
    private readonly Instance[] _all;
    private readonly string _token;

    public RollingUpgradeTests(ITestOutputHelper output)
    {
        _output = output;
        _all = [.. Enumerable.Range(1, 3).Select(n => new Instance($"shop{n}", _root.FullName))];
        CreateSecret("member.secret");
        _token = CreateSecret("operator.token");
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
        Assert.False((await RowAsync(second, oldOrder)).IsCancelled);
        Assert.True((await RowAsync(first, oldOrder)).IsCancelled);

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
        await Wait.UntilAsync(() => AssertProjectionsAsync(customers));
        await Task.WhenAll(_all.Select(instance => instance.WaitForHealthAsync("Healthy")));
        Step($"All instances report {await first.GetAsync<SalesFigures>("/sales")}.");
        await Task.WhenAll(_all.Select(instance => instance.StopAsync()));
    }

    public void Dispose()
    {
        foreach (var instance in _all)
        {
            instance.Dispose();
            _output.WriteLine($"The log of {instance.Name}:\n{string.Join('\n', instance.Log)}");
        }

        _root.Delete(recursive: true);
    }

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

    private async Task AssertProjectionsAsync(Customers customers)
    {
        var rows = await _all[0].GetAsync<List<OrderRow>>("/orders");
        customers.AssertComplete(rows);
        var figures = new SalesFigures(
            Orders: rows.Count,
            Revenue: rows.Where(row => !row.IsCancelled).Sum(row => row.Amount),
            Cancelled: rows.Count(row => row.IsCancelled));
        foreach (var instance in _all)
        {
            Assert.Equal(rows, await instance.GetAsync<List<OrderRow>>("/orders"));
            Assert.Equal(figures, await instance.GetAsync<SalesFigures>("/sales"));
        }

        var invoices = await _all[0].GetAsync<List<Invoice>>("/invoices");
        Assert.Equal(
            rows.Select(row => (row.OrderId, row.Amount)),
            invoices.Select(invoice => (invoice.OrderId, invoice.Amount)));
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

    private string CreateSecret(string name)
    {
        var file = Path.Combine(_root.FullName, name);
        var secret = RandomNumberGenerator.GetHexString(64);
        File.WriteAllText(file, secret);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return secret;
    }

    private void Step(string text) =>
        _output.WriteLine($"{TimeProvider.System.GetLocalNow():HH:mm:ss} {text}");
}
