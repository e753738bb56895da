using System.Runtime.Versioning;
using System.Security.Cryptography;
using OrderService.Invoices;
using OrderService.Projections;
using Xunit;
using Xunit.Abstractions;

namespace OrderService.UpgradeTest;

/// <summary>Three instances with their folders and secrets. It prints their logs at the end.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal sealed class Shop : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("order-service-");
    private readonly ITestOutputHelper _output;

    public Shop(ITestOutputHelper output, string? sharedDatabase = null)
    {
        _output = output;
        All =
        [
            .. Enumerable.Range(1, 3).Select(
                n => new Instance($"shop{n}", _root.FullName) { SharedDatabase = sharedDatabase }),
        ];
        CreateSecret("member.secret");
        OperatorToken = CreateSecret("operator.token");
    }

    public Instance[] All { get; }

    public string OperatorToken { get; }

    public static async Task AssertProjectionsAsync(Customers customers, params Instance[] running)
    {
        var rows = await running[0].GetAsync<List<OrderRow>>("/orders");
        customers.AssertComplete(rows);
        var figures = new SalesFigures(
            Orders: rows.Count,
            Revenue: rows.Where(row => !row.IsCancelled).Sum(row => row.Amount),
            Cancelled: rows.Count(row => row.IsCancelled));
        foreach (var instance in running)
        {
            Assert.Equal(rows, await instance.GetAsync<List<OrderRow>>("/orders"));
            Assert.Equal(figures, await instance.GetAsync<SalesFigures>("/sales"));
        }

        var invoices = await running[0].GetAsync<List<Invoice>>("/invoices");
        Assert.Equal(
            rows.Select(row => (row.OrderId, row.Amount)),
            invoices.Select(invoice => (invoice.OrderId, invoice.Amount)));
    }

    public void Dispose()
    {
        foreach (var instance in All)
        {
            instance.Dispose();
            _output.WriteLine($"The log of {instance.Name}:\n{string.Join('\n', instance.Log)}");
        }

        _root.Delete(recursive: true);
    }

    private string CreateSecret(string name)
    {
        var file = Path.Combine(_root.FullName, name);
        var secret = RandomNumberGenerator.GetHexString(64);
        File.WriteAllText(file, secret);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return secret;
    }
}
