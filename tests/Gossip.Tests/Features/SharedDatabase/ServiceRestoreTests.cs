using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Billing handles the orders of a shop that has another database.</summary>
[Row("G56")]
[Slow]
public sealed class ServiceRestoreTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";
    private const string Group = "charging";

    private readonly ConcurrentQueue<int> _charged = [];

    [StoreFact]
    public async Task A_restore_rewinds_a_group_although_another_service_has_its_newer_progress()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        var biller = await StartWorkerAsync(billing, "billing", seller);
        await SellAsync(seller, 1, 2);
        await UntilIdleAsync(seller, biller);
        await biller.DisposeAsync();
        var dump = await billing.DumpAsync();
        biller = await StartWorkerAsync(billing, "billing", seller);
        await SellAsync(seller, 3, 4);
        await UntilIdleAsync(seller, biller);
        await biller.DisposeAsync();
        Assert.Equal([1, 2, 3, 4], TakeCharges());

        await billing.QueryAsync($"DROP SCHEMA gossip_seats CASCADE; {dump}");

        // Another application in a new seat hears from the shop first, and passes on what it takes.
        var mailer = await StartAsync(billing, "mail", seller);
        await ReadAsync(mailer, 4);
        await UntilAsync(() => mailer.Groups.Find(Topic, Group) is not null, "There is no group.");
        biller = await StartWorkerAsync(billing, "billing", seller);
        await SellAsync(seller, 5);
        await UntilIdleAsync(seller, biller);
        Assert.Equal([3, 4, 5], TakeCharges());
    }

    [StoreFact]
    public async Task A_reset_at_another_service_counts_in_both_directions()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        var biller = await StartWorkerAsync(billing, "billing", seller);
        await SellAsync(seller, 1, 2);
        await UntilIdleAsync(seller, biller);

        await seller.Groups.ResetAsync(Topic, Group, StartAt.Beginning);
        await UntilIdleAsync(seller, biller);
        Assert.Equal([1, 2, 1, 2], TakeCharges());

        await biller.DisposeAsync();
        await SellAsync(seller, 3);
        await seller.Groups.ResetAsync(Topic, Group, StartAt.Now);
        await SellAsync(seller, 4);
        await UntilIdleAsync(seller, await StartWorkerAsync(billing, "billing", seller));
        Assert.Equal([4], TakeCharges());
    }

    [StoreFact]
    public async Task A_group_that_moves_to_a_new_database_gets_its_progress_from_any_member()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        await using var payment = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        var biller = await StartWorkerAsync(billing, "billing", seller);
        await SellAsync(seller, 1, 2);
        await UntilIdleAsync(seller, biller);
        await biller.DisposeAsync();
        await SellAsync(seller, 3);

        var payer = await StartWorkerAsync(payment, "payment", seller, former: "billing");
        await UntilIdleAsync(seller, payer);
        await payer.DisposeAsync();
        await SellAsync(seller, 4);
        await UntilIdleAsync(seller, await StartWorkerAsync(billing, "billing", seller));

        Assert.Equal([1, 2, 3, 4], TakeCharges());
    }

    private static Task<GossipNode> StartAsync(
        Instances service, string name, GossipNode? peer = null) =>
        service.StartAsync(options => options with
        {
            ApplicationName = name,
            MemberSecret = Secret,
            Bootstrap = peer is null ? [] : [peer.Address!],
            Topics = [new(Topic)],
            Times = options.Times with { CatchUpTimeout = TimeSpan.FromSeconds(1) },
        });

    private static async Task SellAsync(GossipNode seller, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            await seller.PublishAsync(
                Topic, new Order(number), new PublishOptions { PartitionKey = "customer" });
        }
    }

    /// <summary>The shop has no worker, so its lag shows that it still gets the progress.</summary>
    private static async Task UntilIdleAsync(GossipNode seller, GossipNode biller)
    {
        await ReadAsync(biller, (int)await CountAsync(seller));
        await Cluster.UntilAsync(
            async () => await seller.Groups.FindAsync(Topic, Group) is { Lag: 0 }
                && await biller.Groups.FindAsync(Topic, Group) is { Lag: 0 },
            () => "The group has a lag.");
    }

    private async Task<GossipNode> StartWorkerAsync(
        Instances service, string name, GossipNode peer, string former = "")
    {
        var node = await StartAsync(service, name, peer);
        await UntilAsync(() => node.Peers().Any(view => view.IsConnected), "It has no peer.");
        await node.Groups.JoinAsync<Order>(Topic, Group, ChargeAsync, new()
        {
            Owner = new(name, 1) { Former = former },
            JoinTimeout = TimeSpan.FromSeconds(0.2),
        });
        return node;
    }

    private Task ChargeAsync(Message<Order> order, CancellationToken stop)
    {
        _charged.Enqueue(order.Value.Number);
        return Task.CompletedTask;
    }

    private int[] TakeCharges()
    {
        int[] charges = [.. _charged];
        _charged.Clear();
        return charges;
    }
}
