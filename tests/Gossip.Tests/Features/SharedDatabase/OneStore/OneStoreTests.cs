using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Whole instances that write to one set of tables.</summary>
[Row("G56")]
[Slow]
public sealed class OneStoreTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Entries = "gossip_seats.entries";

    [StoreFact]
    public async Task Instances_that_publish_together_store_each_message_once_and_in_one_order()
    {
        const int Each = 60;
        await using var shop = await CreateAsync(server);
        var nodes = await StartConnectedAsync(shop, 3);
        var tables = await shop.CountTablesAsync();

        var receipts = await Task.WhenAll(nodes.Select(async (node, index) =>
        {
            List<(int Number, long Position)> published = [];
            foreach (var number in Enumerable.Range(index * Each, Each))
            {
                var receipt = await node.PublishAsync(Topic, new Order(number));
                published.Add((number, receipt.Position.Position));

                // A caller can read its own message, and so all that lies before it.
                var read =
                    await node.ReadAsync(new TopicName(Topic), receipt.Position.Position - 1, 1);
                Assert.Equal(receipt.Position.Position, Assert.Single(read).Position);
            }

            return published;
        }));

        var byPosition = receipts.SelectMany(own => own).OrderBy(each => each.Position).ToList();
        Assert.Equal(Enumerable.Range(1, 3 * Each), byPosition.Select(each => (int)each.Position));
        foreach (var node in nodes.Append(await shop.StartAsync()))
        {
            Assert.Equal(byPosition.Select(each => each.Number), await ReadAsync(node, 3 * Each));
            Assert.Empty(await node.CheckAsync());
            Assert.Equal(0, StoreOf(node).Reloads);
        }

        Assert.Equal(3L * Each, await shop.QueryAsync($"SELECT count(*) FROM {Entries}"));
        Assert.Equal(tables, await shop.CountTablesAsync());
        Assert.Empty(shop.Warnings.With(""));
    }

    [StoreFact]
    public async Task A_job_that_publishes_one_message_copies_nothing_and_its_message_is_read()
    {
        await using var shop = await CreateAsync(server);
        var service = await shop.StartAsync();
        await service.JoinAsync(new(Topic));
        for (var i = 0; i < 40; i++)
        {
            await service.PublishAsync(new TopicName(Topic), [new Payload(new byte[250_000])]);
        }

        var before = await MeasureAsync();
        var job = await shop.StartAsync(options =>
            options with { ApplicationName = "job", Listen = null, DatabaseLink = false });
        var receipt = await job.PublishAsync(Topic, new Order(1));
        await job.DisposeAsync();

        Assert.Equal(41, receipt.Position.Position);
        Assert.InRange(await MeasureAsync() - before, 0, 100_000);
        await Cluster.UntilAsync(
            async () => (await service.ReadAsync(new TopicName(Topic), 40, 1)).Length == 1,
            () => "The service has not followed.");

        async Task<long> MeasureAsync() => (long)(await shop.QueryAsync(
            "SELECT sum(pg_total_relation_size(oid))::bigint FROM pg_class "
            + "WHERE relnamespace = 'gossip_seats'::regnamespace AND relkind = 'r'"))!;
    }

    [StoreFact]
    public async Task An_instance_shows_nothing_that_its_next_message_would_not_follow()
    {
        await using var shop = await CreateAsync(server);
        var (asking, answering) = (await StartAloneAsync(shop), await StartAloneAsync(shop));
        for (var i = 0; i < 5; i++)
        {
            var question = await asking.PublishAsync(Topic, new Order(i));
            DeliveredEntry? read = null;
            while (read is null)
            {
                // The store is asked directly, as a reader that was woken for another reason does.
                read = (await StoreOf(answering).ReadDeliveredAsync(
                    TopicId.OfPublic(new(Topic)), question.Position.Position - 1, 1, 1, default))
                    .FirstOrDefault();
                await Task.Delay(TimeSpan.FromMilliseconds(5), TimeProvider.System);
            }

            var answer = await answering.PublishAsync(Topic, new Order(-i));
            var written =
                await answering.ReadAsync(new TopicName(Topic), answer.Position.Position - 1, 1);
            Assert.Contains(
                written[0].Entry.Header.Clock,
                named => new Dot(named.Log, named.Seq) == read.Entry.Dot);
        }
    }

    [StoreFact]
    public async Task A_retry_on_another_instance_gets_the_first_receipt_and_can_read_it()
    {
        await using var shop = await CreateAsync(server);
        var (one, other) = (await StartAloneAsync(shop), await StartAloneAsync(shop));

        var first = await one.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });
        var retry = await other.PublishAsync(Topic, new Order(1), new() { MessageId = "a" });

        Assert.Equal((first.Id, first.Position.Position), (retry.Id, retry.Position.Position));
        Assert.Single(await other.ReadAsync(new TopicName(Topic), 0, 10));
        Assert.Equal(1L, await shop.QueryAsync($"SELECT count(*) FROM {Entries}"));
    }

    [StoreFact]
    public async Task A_publish_with_a_key_follows_the_last_one_of_an_instance_without_a_route()
    {
        await using var shop = await CreateAsync(server);
        GossipNode[] nodes = [await StartAloneAsync(shop), await StartAloneAsync(shop)];

        for (var i = 0; i < 10; i++)
        {
            await nodes[i % 2].PublishAsync(Topic, new Order(i), new() { PartitionKey = "k" });
        }

        var all = await nodes[1].ReadAsync(new TopicName(Topic), 0, 100);
        Assert.Equal(10, all.Length);
        Assert.All(all.Zip(all.Skip(1)), pair => Assert.Contains(
            pair.Second.Entry.Header.Clock,
            named => new Dot(named.Log, named.Seq) == pair.First.Entry.Dot));
    }

    [StoreFact]
    public async Task Entries_that_members_with_disks_send_to_all_instances_are_stored_once()
    {
        const int Each = 80;
        await using var shop = await CreateAsync(server);
        await using var disks = new Cluster();
        var seated = await StartConnectedAsync(shop, 3, InNetworkOfDisks);
        var secret = await WriteSecretAsync(shop, disks);
        GossipNode[] nodes =
        [
            .. seated,
            await disks.StartAsync("a", o => o with { MemberSecretFile = secret }, seated),
            await disks.StartAsync("b", o => o with { MemberSecretFile = secret }, seated[1]),
        ];

        await Task.WhenAll(nodes.Select(async (node, index) =>
        {
            for (var i = 0; i < Each; i++)
            {
                await Cluster.PublishAsync(node, $"{index} {i}");
            }
        }));

        await Cluster.ConvergeAsync(5 * Each, nodes);
        foreach (var node in nodes)
        {
            await Cluster.UntilAsync(
                async () => (await Cluster.ReadAllAsync(node)).Count == 5 * Each,
                () => "Entries are not delivered.");
        }

        var order = await Cluster.ReadAllAsync(seated[0]);
        foreach (var node in seated)
        {
            Assert.Equal(order, await Cluster.ReadAllAsync(node));
            Assert.Equal(0, StoreOf(node).Reloads);
            Assert.Empty(await node.CheckAsync());
        }

        Assert.Equal(5L * Each, await shop.QueryAsync($"SELECT count(*) FROM {Entries}"));
    }

    [StoreFact]
    public async Task An_erasure_reaches_every_instance_and_fails_no_publish_of_another()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await StartConnectedAsync(shop, 2);
        var name = new TopicName(Topic);
        List<Receipt> secrets = [];
        for (var i = 0; i < 10; i++)
        {
            secrets.AddRange(await nodes[0].PublishAsync(name, [new("a secret"u8.ToArray())]));
        }

        await Cluster.UntilAsync(
            async () => (await nodes[1].ReadAsync(name, 0, 100)).Length == 10,
            () => "Not followed.");
        using var watching = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var events = nodes[1].WatchAsync(watching.Token).OfType<NodeEvent.Erased>()
            .Select(erased => erased.Entry).Distinct().Take(10).ToListAsync();

        var erasing = Task.Run(async () =>
        {
            foreach (var secret in secrets)
            {
                await nodes[0].EraseAsync(secret.Entry);
            }
        });
        var published = 0;
        while (!erasing.IsCompleted)
        {
            await nodes[1].PublishAsync(name, [new(Encoding.UTF8.GetBytes($"{published++}"))]);
        }

        await erasing;
        Assert.Equal(secrets.Select(secret => secret.Entry).Order(), (await events).Order());
        var texts = (await nodes[1].ReadAsync(name, 0, 10_000))
            .Where(read => !read.Entry.Header.Erases).SelectMany(read => read.Payloads)
            .Select(payload => Encoding.UTF8.GetString(payload.Data.Span));
        Assert.Equal(Enumerable.Range(0, published).Select(number => $"{number}"), texts);
        Assert.Equal(
            0L,
            await shop.QueryAsync(
                $"SELECT count(*) FROM {Entries} WHERE position('a secret' IN payloads) > 0"));
        Assert.NotEqual(0, StoreOf(nodes[1]).Reloads);
        Assert.Equal(2L, await shop.QueryAsync("SELECT count(*) FROM gossip_seats.logs"));
        Assert.Empty(shop.Warnings.With(""));
    }

    [StoreFact]
    public async Task A_purge_reaches_every_instance_without_a_reload()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await StartConnectedAsync(shop, 2);
        await nodes[0].PublishAsync(Topic, new Order(1));
        await nodes[1].PublishAsync(Topic, new Order(2));
        await ReadAsync(nodes[0], 2);

        await nodes[1].PurgeTopicAsync(new(Topic), force: true);
        await nodes[0].PublishAsync(Topic, new Order(3));

        foreach (var node in nodes)
        {
            Assert.Equal([3], await ReadAsync(node, 1));
            Assert.Equal((1, 0), (await CountAsync(node), StoreOf(node).Reloads));
            Assert.Empty(await node.CheckAsync());
        }
    }

    [StoreFact]
    public async Task Networks_and_regions_in_one_database_do_not_see_each_others_messages()
    {
        await using var shop = await CreateAsync(server);
        GossipNode[] nodes =
        [
            await shop.StartAsync(options => InRegion(options, "north")),
            await shop.StartAsync(options => InRegion(options, "south")),
            await shop.StartAsync(options => InRegion(options, "north") with { Network = "other" }),
        ];

        foreach (var (index, node) in nodes.Index())
        {
            var receipt =
                await node.PublishAsync(Topic, new Order(index), new() { MessageId = "a" });
            Assert.Equal(1, receipt.Position.Position);
        }

        foreach (var (index, node) in nodes.Index())
        {
            Assert.Equal((index, 1), ((await ReadAsync(node, 1))[0], await CountAsync(node)));
        }

        static GossipOptions InRegion(GossipOptions options, string region) => options with
        {
            Region = region,
            DefaultTopicScope = TopicScope.Region,
            ConfirmedSettings = "network, region",
        };
    }

    /// <summary>Starts instances that have the topic and are connected to each other.</summary>
    internal static async Task<GossipNode[]> StartConnectedAsync(
        Instances shop, int count, Func<GossipOptions, GossipOptions>? with = null)
    {
        with ??= options => options with { Topics = [new(Topic)] };
        var nodes =
            await Task.WhenAll(Enumerable.Range(0, count).Select(_ => shop.StartAsync(with)));
        await UntilAsync(
            () => nodes.All(node => node.Seats!.View.Connected.Count == count - 1),
            "The instances are not connected.");
        return nodes;
    }

    internal static GossipOptions InNetworkOfDisks(GossipOptions options) =>
        options with { Network = RigDefaults.Network, Topics = [Cluster.Topic] };

    internal static async Task<string> WriteSecretAsync(Instances shop, Cluster disks)
    {
        var file = disks.DirectoryOf("secret");
        var secret = await shop.QueryAsync("SELECT member_secret FROM gossip_seats.networks");
        PrivateFile.Write(file, $"{secret}\n", replaces: false);
        return file;
    }

    /// <summary>Starts an instance that hears of the others only by asking the database.</summary>
    internal static Task<GossipNode> StartAloneAsync(Instances shop) => shop.StartAsync(
        options => options with { Listen = null, DatabaseLink = false, Topics = [new(Topic)] });
}
