using Gossip.Actors;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>What an instance says at its stop about the messages that a service lacks.</summary>
[Row("G57")]
[Slow]
public sealed class StrandedMessageTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";
    private const string Stops = "stops with messages";
    private const string TenLack = "the service 'billing' has not confirmed: 10 in 'orders'.";

    [StoreFact]
    public async Task Each_instance_reports_stranded_messages_until_the_service_has_them()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        await MeetAsync(seller, await StartAsync(billing, "billing", seller), stop: true);

        await PublishTenAsync(seller);
        await seller.PublishAsync("only-here", new Order(0));
        await seller.DisposeAsync();
        Assert.Single(shop.Warnings.With(TenLack));

        await (await StartAsync(shop, "shop")).DisposeAsync();
        Assert.Equal(2, shop.Warnings.With(TenLack).Length);

        seller = await StartAsync(shop, "shop");
        await MeetAsync(seller, await StartAsync(billing, "billing", seller), stop: true);
        await seller.DisposeAsync();
        await (await StartAsync(shop, "shop")).DisposeAsync();
        Assert.Equal(2, shop.Warnings.With(Stops).Length);
        Assert.Empty(billing.Warnings.With(Stops));
    }

    [StoreFact]
    public async Task A_new_instance_knows_the_absent_service_although_another_one_has_a_copy()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        await using var mail = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        var biller = await StartAsync(billing, "billing", seller);
        await MeetAsync(seller, biller, stop: false);
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync(
                "SELECT 1 FROM gossip_seats.left_topics WHERE name LIKE '% copy % billing'")
                is not null,
            () => "The other service is not recorded.");
        await biller.DisposeAsync();
        await seller.DisposeAsync();

        seller = await StartAsync(shop, "shop");
        var mailer = await StartAsync(mail, "mail", seller);
        await PublishTenAsync(seller);
        await ReadAsync(mailer, 11);
        await seller.DisposeAsync();

        Assert.Contains(TenLack, Assert.Single(shop.Warnings.With(Stops)));
    }

    [StoreFact]
    public async Task A_running_service_gets_the_last_messages_before_the_stop()
    {
        await using var shop = await CreateAsync(server);
        await using var billing = await CreateAsync(server);
        var seller = await StartAsync(shop, "shop");
        await StartAsync(shop, "shop");
        var biller = await StartAsync(billing, "billing", seller);
        await MeetAsync(seller, biller, stop: false);

        await PublishTenAsync(seller);
        await seller.DisposeAsync();

        Assert.Equal(11, (await ReadAsync(biller, 11)).Count);
        Assert.Empty(shop.Warnings.With(Stops));
    }

    private static Task<GossipNode> StartAsync(
        Instances service, string name, params GossipNode[] bootstrap) =>
        service.StartAsync(options => options with
        {
            ApplicationName = name,
            MemberSecret = Secret,
            Bootstrap = [.. bootstrap.Select(node => node.Address!)],
            Topics = [new(Topic)],
            Times = options.Times with
            {
                CatchUpTimeout = TimeSpan.FromSeconds(1),
                StopTimeout = TimeSpan.FromMinutes(10),
            },
        });

    /// <summary>Returns when the publisher knows that the other service has all its messages.
    /// </summary>
    private static async Task MeetAsync(GossipNode publisher, GossipNode other, bool stop)
    {
        await publisher.PublishAsync(Topic, new Order(0));
        await Cluster.UntilAsync(
            async () => await CountAsync(other) == await CountAsync(publisher)
                && (await publisher.SyncAsync(null, default))
                    .Any(round => round.IsEqual && round.Did == $"{other.Did}"),
            () => "The services differ.");
        if (stop)
        {
            await other.DisposeAsync();
        }
    }

    /// <summary>They are two entries, because the report must count messages.</summary>
    private static async Task PublishTenAsync(GossipNode node)
    {
        await node.PublishAsync(Topic, new Order(1));
        await node.PublishManyAsync(Topic, Enumerable.Range(2, 9).Select(n => new Order(n)));
    }
}
