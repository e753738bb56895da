using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.EntityFrameworkCore.Services;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>Runs the code of docs/services.md with a database for each service.</summary>
[Row("G49")]
[Slow]
public sealed class ServicesGuideTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Orders = "ordering/orders";

    [PostgresTheory]
    [InlineData("c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=")]
    public async Task An_order_is_charged_after_a_new_type_and_a_permanent_failure(string secret)
    {
        var orderingBuilder = await CreateBuilderAsync("ordering", secret);
        orderingBuilder.Services.AddGossip(orderingBuilder.Configuration.GetSection("Gossip"))
            .AddShopMessages().AddMessage<OrderNoted>("order-noted");
        using var ordering = orderingBuilder.Build();
        await ordering.StartAsync();
        var node = ordering.Services.GetRequiredService<GossipNode>();
        var paymentBuilder = await CreateBuilderAsync("payment", secret);
        paymentBuilder.Configuration["Gossip:Bootstrap"] = node.Address;
        ServicesSample.RegisterPayment(paymentBuilder);
        using var payment = paymentBuilder.Build();
        await using var scope = payment.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<PaymentContext>();
        await db.Database.EnsureCreatedAsync();
        await payment.StartAsync();

        // One key puts all three messages into one bucket.
        var id = Guid.CreateVersion7();
        await node.PublishAsync(Orders, new OrderNoted(), new() { PartitionKey = $"{id}" });
        await node.PublishAsync(Orders, new OrderPlaced(id, 0));
        await node.PublishAsync(Orders, new OrderPlaced(id, 12));

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var paid = await node.SubscribeAsync<OrderPaid>(
                "payment/payments", new() { Start = StartAt.Beginning }, deadline.Token)
            .FirstAsync(deadline.Token);
        Assert.Equal(id, paid.Value.OrderId);
        Assert.Equal(12, (await db.Charges.SingleAsync()).Total);
        await Task.WhenAll(payment.StopAsync(), ordering.StopAsync());
    }

    private async Task<HostApplicationBuilder> CreateBuilderAsync(string name, string secret)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = name });
        var database = await server.CreateDatabaseAsync();
        builder.Configuration[$"ConnectionStrings:{name}"] = database;
        builder.Configuration["Gossip:SharedDatabase"] = database;
        builder.Configuration["Gossip:MemberSecret"] = secret;
        builder.Configuration["Gossip:Network"] = RigDefaults.Network;
        builder.Configuration["Gossip:DataDirectory"] = "none";
        builder.Configuration["Gossip:Listen"] = "127.0.0.1:0";
        return builder;
    }

    private sealed record OrderNoted;
}
