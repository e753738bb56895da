using Gossip.TestKit;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace Gossip.Samples.WebTesting;

public sealed class ServiceFactory<TProgram>(TestHosts hosts) : WebApplicationFactory<TProgram>
    where TProgram : class
{
    protected override void ConfigureWebHost(IWebHostBuilder builder) =>
        builder.ConfigureServices(hosts.Add);
}

/// <summary>The type parameters stand for the entry points of two applications.</summary>
public static class SeveralServices
{
    public static async Task PayAsync<TOrdering, TPayment>()
        where TOrdering : class
        where TPayment : class
    {
        var hosts = new TestHosts();
        await using var ordering = new ServiceFactory<TOrdering>(hosts);
        await using var payment = new ServiceFactory<TPayment>(hosts);
        using var orders = ordering.CreateClient();
        using var payments = payment.CreateClient();

        await orders.PostAsJsonAsync("/orders", new { Product = "tea" });
        await hosts.WaitUntilIdleAsync();

        Assert.Equal(1, await payments.GetFromJsonAsync<int>("/charges/count"));
    }
}
