using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Keys;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

[Row("G43")]
[Slow]
public sealed class SharedDatabaseTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task Instances_that_start_together_get_their_own_seats_and_all_topics()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => shop.StartAsync()));

        await nodes[0].PublishAsync(Topic, new Order(1));

        Assert.Equal(3, nodes.Select(SeatOf).Distinct().Count());
        Assert.Equal(Environment.MachineName, nodes[0].Status().Name);
        foreach (var node in nodes)
        {
            await Cluster.UntilAsync(async () => await CountAsync(node) == 1, () => "no message");
        }

        var most = await shop.QueryAsync(
            "SELECT max(n) FROM (SELECT count(*) AS n FROM pg_stat_activity "
            + "WHERE application_name LIKE 'gossip-%' GROUP BY application_name) AS counts");
        Assert.InRange((long)most!, 2, 8);
    }

    [StoreFact]
    public async Task The_next_instance_is_the_same_node_with_its_messages_and_its_actors()
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync();
        await first.PublishAsync(Topic, new Order(1));
        var actor = await first.AttachAsync(Topic, "counter", () => new Counter());
        Assert.Equal(1, await Counter.AddAsync(actor));
        await first.DisposeAsync();

        var next = await shop.StartAsync();
        await next.PublishAsync(Topic, new Order(2));

        Assert.Equal(first.Did, next.Did);
        Assert.Equal([1, 2], await ReadAsync(next, 2));
        actor = await next.AttachAsync(Topic, "counter", () => new Counter());
        Assert.Equal(2, await Counter.AddAsync(actor));
        Assert.Empty(shop.Warnings.With("may lack"));
        Assert.Empty(shop.Warnings.With("has confirmed"));
    }

    [StoreFact]
    public async Task Rolling_deployments_leave_no_further_seats_peers_or_tables()
    {
        await using var shop = await CreateAsync(server);
        var running = await shop.StartAsync();
        long? tables = null;
        for (var number = 1; number <= 4; number++)
        {
            var next = await shop.StartAsync();
            await running.PublishAsync($"topic-{number}", new Order(number));
            await running.DisposeAsync();
            running = next;
            tables ??= await shop.CountTablesAsync();
        }

        for (var number = 1; number <= 4; number++)
        {
            Assert.Equal([number], await ReadAsync(running, 1, $"topic-{number}"));
        }

        Assert.Equal(2, await shop.CountSeatsAsync());
        Assert.Equal(tables, await shop.CountTablesAsync());
        await UntilAsync(() => running.Peers().IsEmpty, "a vacant seat is still a peer");
    }

    [StoreFact]
    public async Task An_instance_whose_seat_was_taken_commits_nothing_and_is_dropped()
    {
        await using var shop = await CreateAsync(server);
        var (old, peer) = (await shop.StartAsync(), await shop.StartAsync());
        var actor = await old.AttachAsync(Topic, "writer", () => new EventWriter());
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));
        await UntilAsync(() => peer.Peers().Any(view => view.IsConnected), "not connected");

        await shop.QueryAsync(
            $"UPDATE gossip_seats.seats SET number = number + 1 WHERE id = {SeatOf(old)}");

        Assert.NotEqual("stored", await EventWriter.WriteAsync(actor));
        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => old.PublishAsync(Topic, new Order(1)));
        Assert.Contains("lost its seat", refusal.Message, StringComparison.Ordinal);
        await old.Seats!.Lost.WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Single(shop.Warnings.With("can no longer use seat"));
        Assert.Contains(old.Problems.Read(), problem => problem.Code == NodeProblemCodes.SeatLost);
        Assert.NotEmpty(await old.CheckAsync());
        await UntilAsync(() => !peer.Peers().Any(view => view.IsConnected), "still connected");
        var events = $"SELECT count(*) FROM gossip_seats.actor_events WHERE seat = {SeatOf(old)}";
        Assert.Equal(1L, await shop.QueryAsync(events));
    }

    [StoreFact]
    [Row("G56")]
    public async Task An_instance_that_stops_renewing_keeps_its_seat_and_hides_no_message()
    {
        await using var shop = await CreateAsync(server);
        var (frozen, other) = (await shop.StartAsync(Isolate), await shop.StartAsync(Isolate));
        await UntilAsync(() => other.Readiness.Known.IsEmpty, "The other instance is not ready.");
        await frozen.PublishAsync(Topic, new Order(1));
        await frozen.JoinPublicAsync(new("returns"));
        await other.JoinPublicAsync(new("returns"));
        var taking = $"SELECT number FROM gossip_seats.seats WHERE id = {SeatOf(frozen)}";
        var before = await shop.QueryAsync(taking);

        // Without renewals and connections to others, it looks like a process at a breakpoint.
        await shop.QueryAsync($"""
            BEGIN;
            LOCK gossip_seats.seats IN SHARE ROW EXCLUSIVE MODE;
            UPDATE gossip_seats.seats SET renewed_at = now() - interval '45 s'
                WHERE id = {SeatOf(frozen)};
            CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER skip_renewals BEFORE UPDATE ON gossip_seats.seats FOR EACH ROW
                WHEN (OLD.id = {SeatOf(frozen)} AND NEW.number = OLD.number)
                EXECUTE FUNCTION skip();
            COMMIT
            """);

        await UntilAsync(() => other.Seats!.View.Frozen.Any(), "The seat is not frozen.");
        Assert.Equal([1], await ReadAsync(other, 1));
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => other.LeaveTopicAsync("returns", force: true));
        Assert.Contains("is frozen", refusal.Message, StringComparison.Ordinal);
        Assert.NotEqual(frozen.Did, (await shop.StartAsync(Isolate)).Did);
        await shop.QueryAsync("DROP FUNCTION skip CASCADE");
        await frozen.PublishAsync(Topic, new Order(2));
        await UntilAsync(() => !other.Seats!.View.Away.Any(), "The seat is still frozen.");
        Assert.Equal(before, await shop.QueryAsync(taking));
        Assert.False(frozen.Seats!.Lost.IsCompleted);

        static GossipOptions Isolate(GossipOptions options) =>
            options with { Listen = null, DatabaseLink = false, Topics = [new(Topic)] };
    }

    [StoreFact]
    public async Task An_instance_on_a_copy_of_the_database_cannot_join_the_original()
    {
        await using var shop = await CreateAsync(server);
        await (await shop.StartAsync()).DisposeAsync();
        var name = new NpgsqlConnectionStringBuilder(shop.Database).Database;
        NpgsqlConnection.ClearAllPools();
        await PostgresServer.QueryAsync(
            server.DefaultDatabase, $"CREATE DATABASE {name}_copy TEMPLATE {name}");
        await using var staging = new Instances($"{shop.Database};Database={name}_copy");
        var production = await shop.StartAsync();
        await production.PublishAsync(Topic, new Order(1));

        // The first takes the seat with production's key, and the second has only its secret.
        GossipNode[] copies = [await StartCopyAsync(), await StartCopyAsync()];

        foreach (var copy in copies)
        {
            await UntilAsync(
                () => copy.Peers().Any(p => p.Address == production.Address && p.Attempts > 0),
                "production was not dialed");
            Assert.Equal(0, await CountAsync(copy));
        }

        Assert.DoesNotContain(production.Peers(), view => view.IsConnected);
        Assert.NotEmpty(staging.Warnings.With("may lack recent writes"));
        Assert.Empty(staging.Warnings.With("member secret"));

        Task<GossipNode> StartCopyAsync() => staging.StartAsync(options =>
            options with { Bootstrap = [production.Address!], Topics = [new(Topic)] });
    }

    [StoreFact]
    public async Task Instances_that_cannot_connect_report_their_addresses()
    {
        await using var shop = await CreateAsync(server);
        await shop.StartAsync(
            options => options with { Advertise = "127.0.0.1:1", DatabaseLink = false });
        var dialer = await shop.StartAsync(options => options with
        {
            Listen = null,
            Times = options.Times with { PartitionThreshold = TimeSpan.FromSeconds(1) },
        });

        await UntilAsync(
            () => dialer.Problems.Read().Any(problem =>
                problem.Code == NodeProblemCodes.SeatUnreachable
                && problem.Message.Contains("127.0.0.1:1", StringComparison.Ordinal)),
            "no problem names the address");
    }

    [StoreFact]
    public async Task A_member_with_a_disk_joins_with_the_secret_of_the_database()
    {
        await using var shop = await CreateAsync(server);
        await using var disks = new Cluster();
        var seated = await shop.StartAsync(o => o with { Network = RigDefaults.Network });
        await seated.JoinAsync(Cluster.Topic);
        var file = disks.DirectoryOf("secret");
        var secret = await shop.QueryAsync("SELECT member_secret FROM gossip_seats.networks");
        Gossip.Actors.Storage.PrivateFile.Write(file, $"{secret}\n", replaces: false);

        var member = await disks.StartAsync("a", o => o with { MemberSecretFile = file }, seated);
        await Cluster.PublishAsync(member, "from a disk");

        await Cluster.ConvergeAsync(1, member, seated);
    }

    [StoreFact]
    public async Task Leaving_a_topic_leaves_it_in_running_and_vacant_seats()
    {
        await using var shop = await CreateAsync(server);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => shop.StartAsync()));
        await nodes[0].PublishAsync(Topic, new Order(1));
        await ReadAsync(nodes[1], 1);
        await ReadAsync(nodes[2], 1);
        await nodes[2].DisposeAsync();

        var unforced =
            await Assert.ThrowsAsync<GossipException>(() => nodes[0].LeaveTopicAsync(Topic));
        await nodes[0].LeaveTopicAsync(Topic, force: true);

        Assert.Equal("force-required", unforced.Code);
        nodes[2] = await shop.StartAsync();
        Assert.All(nodes, node => Assert.Null(node.Find(new(Topic))));
        await nodes[1].PublishAsync(Topic, new Order(2));
        Assert.Equal([2], await ReadAsync(nodes[0], 1));
    }

    [StoreFact]
    public async Task A_topic_that_another_instance_uses_is_not_left()
    {
        await using var shop = await CreateAsync(server);
        var (leaver, user) = (await shop.StartAsync(), await shop.StartAsync());
        await user.AttachAsync(Topic, "counter", () => new Counter());
        await user.PublishAsync(Topic, new Order(1));
        await ReadAsync(leaver, 1);

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => leaver.LeaveTopicAsync(Topic, force: true));

        Assert.Equal("topic-in-use", refusal.Code);
        await Cluster.UntilAsync(async () => await CountAsync(leaver) == 1, () => "not fetched");
    }

    [StoreFact]
    public async Task A_data_source_and_a_passphrase_work_and_owned_topics_are_refused()
    {
        await using var shop = await CreateAsync(server);
        await using var source = NpgsqlDataSource.Create(shop.Database);
        var node = await shop.StartAsync(
            options => options with { SharedDatabase = null },
            new() { SharedDatabase = source, KeyPassphrase = new Passphrase("long enough, too") });

        await node.PublishAsync(Topic, new Order(1));
        var owned = await Assert.ThrowsAsync<GossipException>(
            () => node.Policies.CreateAsync("mine", new()));

        Assert.Contains("cannot be used with a shared database", owned.Message);
        var key = await shop.QueryAsync("SELECT private_key FROM gossip_seats.seats");
        Assert.Contains("ENCRYPTED", (string)key!, StringComparison.Ordinal);
        await node.DisposeAsync();
        var locked = await Assert.ThrowsAsync<GossipException>(() => shop.StartAsync());
        Assert.Equal("key-locked", locked.Code);
    }

    [StoreFact]
    public async Task Two_services_with_their_own_roles_share_a_schema_that_neither_created()
    {
        await using var shop = await CreateAsync(server);
        await shop.QueryAsync("""
            CREATE ROLE seats NOLOGIN; CREATE SCHEMA gossip_seats AUTHORIZATION seats;
            CREATE ROLE web LOGIN IN ROLE seats; CREATE ROLE billing LOGIN IN ROLE seats
            """);
        var web = await StartAsAsync("web");
        await web.PublishAsync(Topic, new Order(1));
        await web.DisposeAsync();

        Assert.Equal(1, await CountAsync(await StartAsAsync("billing")));

        Task<GossipNode> StartAsAsync(string role) => shop.StartAsync(options => options with
        {
            SharedDatabase = $"{shop.Database};Username={role}",
            ApplicationName = role,
            Topics = [new(Topic)],
        });
    }

    [StoreFact]
    public async Task A_directory_with_a_store_is_refused()
    {
        await using var shop = await CreateAsync(server);
        await using var disks = new Cluster();
        await disks.StopAsync(await disks.StartAsync("a", null));

        var refusal = await Assert.ThrowsAsync<GossipException>(() =>
            shop.StartAsync(options => options with { DataDirectory = disks.DirectoryOf("a") }));

        Assert.Equal("directory-unusable", refusal.Code);
    }

    [ShellFact(PgBouncer.Probe)]
    public async Task A_pooler_works_in_session_mode_and_is_refused_in_transaction_mode()
    {
        await using var shop = await CreateAsync(server);
        using var sessions = await PgBouncer.StartAsync(shop.Database);
        using var transactions = await PgBouncer.StartAsync(shop.Database, "transaction");

        var node = await shop.StartAsync(options => options with { SharedDatabase = sessions.Url });
        await node.PublishAsync(Topic, new Order(1));
        await node.DisposeAsync();
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => shop.StartAsync(options => options with { SharedDatabase = transactions.Url }));

        Assert.Contains("pooler in transaction mode", refusal.Message, StringComparison.Ordinal);
    }
}
