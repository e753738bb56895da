using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>The schema of the seats in a database that is restored, copied or published.</summary>
[Row("G50")]
[Slow]
public sealed class SeatSchemaTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private static GossipDependencies Impatient => new() { DatabaseWait = TimeSpan.Zero };

    [PostgresTheory]
    [InlineData("ALTER TABLE gossip_seats.networks DROP CONSTRAINT networks_pkey")]
    [InlineData("ALTER TABLE gossip_seats.readings DROP CONSTRAINT readings_seat_fkey")]
    [InlineData("TRUNCATE gossip_seats.format, gossip_seats.networks")]
    [InlineData("DROP TABLE gossip_seats.format")]
    [InlineData("DROP SCHEMA gossip_seats CASCADE; CREATE SCHEMA gossip_seats; "
        + "CREATE TABLE gossip_seats.seats(place text)")]
    public async Task A_partial_schema_is_refused_unchanged_with_a_remedy_that_works(string change)
    {
        await using var shop = await CreateAsync(server);
        await (await shop.StartAsync()).DisposeAsync();
        await UntilDisconnectedAsync(shop);
        await shop.QueryAsync(change);
        var before = await shop.DumpAsync();

        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => shop.StartAsync(parts: Impatient));

        Assert.Contains("is incomplete", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, await shop.DumpAsync());
        await shop.QueryAsync(refusal.Message.Split("with: ")[1]);
        await (await shop.StartAsync()).PublishAsync(Topic, new Order(1));
    }

    [StoreFact]
    public async Task A_start_waits_until_pg_restore_has_left_a_database_without_the_schema()
    {
        await using var shop = await CreateAsync(server);
        await using var restore =
            new NpgsqlConnection($"{shop.Database};Application Name=pg_restore;Pooling=false");
        await restore.OpenAsync();

        var starting = shop.StartAsync(parts: new() { DatabaseWait = TimeSpan.FromMinutes(2) });
        await UntilAsync(() => shop.Warnings.With("is being restored").Length > 0, "no wait");
        Assert.Equal(0, await shop.CountTablesAsync());
        await restore.CloseAsync();

        await (await starting).PublishAsync(Topic, new Order(1));
    }

    [StoreFact]
    public async Task A_restore_warns_once_and_new_seats_avoid_the_tables_that_it_has_left()
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync();
        await first.PublishAsync(Topic, new Order(1));
        var dump = await shop.DumpAsync("--clean");
        var younger = await shop.StartAsync();
        await younger.DisposeAsync();
        await shop.QueryAsync("CREATE TABLE gossip_seats.seat2_entries(number bigint)");
        await first.DisposeAsync();
        await UntilDisconnectedAsync(shop);

        // These two statements fail, because the dump does not know that table of release 0.6.0.
        await shop.QueryAsync(dump
            .Replace("DROP SCHEMA gossip_seats;", "", StringComparison.Ordinal)
            .Replace("CREATE SCHEMA gossip_seats;", "", StringComparison.Ordinal));
        await shop.QueryAsync("UPDATE gossip_seats.seats SET is_released = true");
        GossipNode[] nodes = [await shop.StartAsync(), await shop.StartAsync()];

        Assert.Equal([1, 3], nodes.Select(SeatOf));
        Assert.Equal([1], await ReadAsync(nodes[1], 1));
        Assert.Single(shop.Warnings.With("has moved, or is a copy"));
    }

    [StoreFact]
    public async Task A_node_with_its_own_database_writes_nothing_into_restored_tables()
    {
        await using var shop = await CreateAsync(server);
        var log = new TestLog(Cluster.Topic, 1);
        await using var store = await PostgresStore.OpenAsync(shop.Database, null, default);
        await store.JoinAsync(Cluster.Topic, null, default);
        var dump = await shop.DumpAsync("--clean");
        await store.CommitAsync(log.Append(1, 1, 1), 1, default);

        await shop.QueryAsync(dump);

        var refusal = await Assert.ThrowsAsync<StoreException>(() => store.TryWriteAsync(default));
        Assert.Contains("It lost commits", refusal.Message, StringComparison.Ordinal);
        await store.DisposeAsync();
        await shop.QueryAsync("ALTER TABLE gossip.logs DROP CONSTRAINT logs_pkey");
        refusal = await Assert.ThrowsAsync<StoreException>(
            () => PostgresStore.OpenAsync(shop.Database, null, default));
        Assert.Contains("lacks the primary key of logs", refusal.Message, StringComparison.Ordinal);
    }

    [StoreFact]
    public async Task A_start_waits_for_a_restore_that_runs_in_one_transaction()
    {
        await using var shop = await CreateAsync(server);
        await (await shop.StartAsync()).DisposeAsync();
        await UntilDisconnectedAsync(shop);
        var dump = await shop.DumpAsync();
        await using var copy = await CreateAsync(server);
        await using var restore = new NpgsqlConnection(copy.Database);
        await restore.OpenAsync();
        await using var load = new NpgsqlCommand($"BEGIN; {dump}", restore);
        await load.ExecuteNonQueryAsync();

        var starting = copy.StartAsync(parts: new() { DatabaseWait = TimeSpan.FromMinutes(2) });
        await Cluster.UntilAsync(
            async () => await copy.QueryAsync("SELECT 1 FROM pg_locks WHERE NOT granted") is 1,
            () => "The start does not wait.");
        await using var commit = new NpgsqlCommand("COMMIT", restore);
        await commit.ExecuteNonQueryAsync();

        await (await starting).PublishAsync(Topic, new Order(1));
    }

    [StoreFact]
    public async Task A_publication_of_all_tables_is_reported_and_does_not_stop_deletions()
    {
        await using var shop = await CreateAsync(server);
        await shop.QueryAsync("CREATE TABLE sales(id int); CREATE PUBLICATION p FOR ALL TABLES");
        var node = await shop.StartAsync();
        await node.PublishAsync(Topic, new Order(1));

        await node.LeaveTopicAsync(Topic, force: true);
        await node.PublishAsync(Topic, new Order(2));

        Assert.Equal([2], await ReadAsync(node, 1));
        Assert.Equal(0L, await shop.QueryAsync("""
            SELECT count(*) FROM pg_class WHERE relnamespace = 'gossip_seats'::regnamespace
            AND relkind = 'r' AND relreplident = 'd'
            AND oid NOT IN (SELECT indrelid FROM pg_index WHERE indisprimary)
            """));
        var warning = Assert.Single(shop.Warnings.With("The publication p includes"));
        await shop.QueryAsync(warning.Split("your own tables: ")[1]);
        Assert.Equal("sales", await shop.QueryAsync(
            "SELECT string_agg(tablename, ' ') FROM pg_publication_tables"));
    }

    [StoreFact]
    public async Task Logins_that_are_members_of_the_databases_owner_can_replace_each_other()
    {
        await using var shop = await CreateAsync(server);
        await shop.QueryAsync($"""
            CREATE ROLE app NOLOGIN; ALTER DATABASE {NameOf(shop)} OWNER TO app;
            CREATE ROLE monday LOGIN IN ROLE app; CREATE ROLE tuesday LOGIN IN ROLE app
            """);
        var monday = await StartAsAsync(shop, "monday");
        await monday.PublishAsync(Topic, new Order(1));
        await monday.DisposeAsync();

        Assert.Equal([1], await ReadAsync(await StartAsAsync(shop, "tuesday"), 1));
    }

    [StoreFact]
    public async Task The_remedies_for_a_refused_role_work_for_an_ordinary_administrator()
    {
        await using var shop = await CreateAsync(server);
        await shop.QueryAsync($"""
            CREATE ROLE admin LOGIN CREATEROLE; ALTER DATABASE {NameOf(shop)} OWNER TO admin
            """);
        await AdministerAsync("CREATE ROLE one LOGIN; CREATE ROLE two LOGIN");

        foreach (var role in new[] { "one", "two" })
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(() => StartAsAsync(shop, role));
            var remedy = refusal.Message.Split("run: ")[1].Split(". ")[0];
            await AdministerAsync(
                remedy.Replace("ROLE_OF_THE_SERVICE", role, StringComparison.Ordinal));
            await (await StartAsAsync(shop, role)).PublishAsync(Topic, new Order(1));
        }

        Task AdministerAsync(string sql) =>
            PostgresServer.QueryAsync($"{shop.Database};Username=admin", sql);
    }

    [StoreFact]
    public async Task An_application_whose_name_needs_escaping_gets_its_seat_again()
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync(Rename);
        await first.DisposeAsync();
        await UntilDisconnectedAsync(shop);

        Assert.Equal(first.Did, (await shop.StartAsync(Rename)).Did);

        static GossipOptions Rename(GossipOptions options) =>
            options with { ApplicationName = "a\0b\uffff", ConfirmedSettings = "application-name" };
    }

    [StoreFact]
    public async Task A_start_is_refused_until_an_instance_of_0_5_0_has_ended()
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync();
        await first.PublishAsync(Topic, new Order(1));
        await first.DisposeAsync();
        await UntilDisconnectedAsync(shop);
        await using var outdated = await OccupyAsOutdatedAsync(shop, SeatOf(first));

        var starting = shop.StartAsync(options => options with { ApplicationName = "billing" });
        await Cluster.UntilAsync(
            async () =>
            {
                await shop.QueryAsync("UPDATE gossip_seats.seats SET renewed_at = now()");
                return starting.IsCompleted;
            },
            () => "The start has not ended.");

        var refusal = await Assert.ThrowsAsync<GossipException>(() => starting);
        Assert.Equal(GossipErrorCodes.StoreLocked, refusal.Code);
        Assert.Matches(
            @"'shop' in seat 1 \(127.0.0.1:1\) runs Gossip 0.5.0.*Stop", refusal.Message);
        Assert.Equal(1, await shop.CountSeatsAsync());
        await outdated.CloseAsync();
        await shop.QueryAsync("UPDATE gossip_seats.seats SET is_released = true");
        Assert.Equal([1], await ReadAsync(await shop.StartAsync(), 1));
    }

    [StoreFact]
    public async Task An_instance_of_0_5_0_that_starts_later_loses_its_seat()
    {
        await using var shop = await CreateAsync(server);
        var (running, other) = (await shop.StartAsync(), await shop.StartAsync());
        await other.DisposeAsync();
        await shop.AgeAsync(SeatOf(other), "1 minute");
        Assert.Empty(shop.Warnings.With("runs Gossip 0.5.0"));

        await using var outdated = await OccupyAsOutdatedAsync(shop, SeatOf(other));

        await UntilAsync(() => shop.Warnings.With("runs Gossip 0.5.0").Length > 0, "no warning");
        Assert.Equal(0L, await shop.QueryAsync(
            "SELECT count(*) FROM gossip_seats.seats WHERE holder = 5 AND NOT is_released"));
        await running.PublishAsync(Topic, new Order(1));
    }

    /// <summary>Takes a seat as release 0.5.0 does, with a session that holds one lock.</summary>
    private static async Task<NpgsqlConnection> OccupyAsOutdatedAsync(Instances shop, long seat)
    {
        var connection = new NpgsqlConnection($"{shop.Database};Pooling=false");
        await connection.OpenAsync();
        await using var taking = new NpgsqlCommand(
            "SELECT pg_advisory_lock_shared(5); UPDATE gossip_seats.seats SET holder = 5, "
            + "occupant = 5, number = number + 1, is_released = false, renewed_at = now(), "
            + $"address = '127.0.0.1:1' WHERE id = {seat}",
            connection);
        await taking.ExecuteNonQueryAsync();
        return connection;
    }

    private static string? NameOf(Instances shop) =>
        new NpgsqlConnectionStringBuilder(shop.Database).Database;

    private static Task<GossipNode> StartAsAsync(Instances shop, string role) => shop.StartAsync(
        options => options with { SharedDatabase = $"{shop.Database};Username={role}" });

    /// <summary>A stop waits only briefly for the release of its seat.</summary>
    private static Task UntilDisconnectedAsync(Instances shop) => Cluster.UntilAsync(
        async () => await shop.QueryAsync("SELECT count(*) FROM pg_stat_activity "
            + "WHERE datname = current_database() AND application_name LIKE 'gossip-%'") is 0L,
        () => "An instance is still connected.");
}
