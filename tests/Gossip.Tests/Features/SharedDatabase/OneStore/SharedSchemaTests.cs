using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Configuration;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>The one store in a database that is restored, copied or published.</summary>
[Row("G56")]
[Slow]
public sealed class SharedSchemaTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData("DROP INDEX gossip_seats.topics_by_id")]
    [InlineData("DROP INDEX gossip_seats.entries_by_position")]
    [InlineData("DROP TABLE gossip_seats.former_seats")]
    public async Task A_partial_schema_is_refused_with_a_remedy_that_works(string change)
    {
        await using var shop = await CreateAsync(server);
        await (await shop.StartAsync()).DisposeAsync();
        await UntilDisconnectedAsync(shop);
        await shop.QueryAsync(change);

        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => shop.StartAsync(parts: new() { DatabaseWait = TimeSpan.Zero }));

        Assert.Contains("is incomplete", refusal.Message, StringComparison.Ordinal);
        await shop.QueryAsync(refusal.Message.Split("with: ")[1]);
        await (await shop.StartAsync()).PublishAsync(Topic, new Order(1));
    }

    [StoreTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clearing_a_copy_deletes_the_rows_of_its_network_only(bool hasOtherNetwork)
    {
        await using var shop = await CreateAsync(server);
        var node = await shop.StartAsync(parts: In("Production"));
        await node.EraseAsync(
            ApplicationTopicTests.EntryOf(await node.PublishAsync(Topic, new Order(1))));
        await node.PublishAsync(Topic, new Order(2), new() { MessageId = "a" });
        await Counter.AddAsync(await node.AttachAsync(Topic, "counter", () => new Counter()));
        await node.DisposeAsync();
        if (hasOtherNetwork)
        {
            var other = await shop.StartAsync(InOtherNetwork);
            await other.PublishAsync(Topic, new Order(3));
            await other.DisposeAsync();
        }

        // In a copy, the recorded signs of the place are those of another database.
        await UntilDisconnectedAsync(shop);
        await shop.QueryAsync("""
            UPDATE gossip_seats.left_topics SET name = 'elsewhere Production'
            WHERE application LIKE '*environment%'
            """);
        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => shop.StartAsync(parts: In("Staging")));

        var address = refusal.Message.Split("--GossipClearCopy=\"")[1].Split('"')[0];
        var cleared = await shop.StartAsync(parts: In("Staging", address));

        Assert.Equal(hasOtherNetwork ? "0 1" : "0 0", await shop.QueryAsync($"""
            SELECT concat_ws(' ', (SELECT count(*) FROM gossip_seats.tombstones)
                + (SELECT count(*) FROM gossip_seats.message_ids)
                + (SELECT count(*) FROM gossip_seats.actor_events)
                + (SELECT count(*) FROM gossip_seats.meta WHERE seat = {SeatOf(node)}),
                (SELECT count(*) FROM gossip_seats.entries))
            """));
        await cleared.PublishAsync(Topic, new Order(4), new() { MessageId = "a" });
        Assert.Equal([4], await ReadAsync(cleared, 1));
        if (hasOtherNetwork)
        {
            Assert.Equal([3], await ReadAsync(await shop.StartAsync(InOtherNetwork), 1));
        }

        static GossipOptions InOtherNetwork(GossipOptions options) =>
            options with { Network = "other", ConfirmedSettings = "network" };

        static GossipDependencies In(string environment, string clear = "") => new()
        {
            Copies = new(
                environment,
                new ConfigurationBuilder()
                    .AddInMemoryCollection([new("GossipClearCopy", clear)]).Build()),
        };
    }

    [StoreFact]
    public async Task A_publication_of_all_tables_gets_no_new_table_and_stops_no_deletion()
    {
        const string Published = "SELECT string_agg(tablename, ' ' ORDER BY tablename) "
            + "FROM pg_publication_tables";
        await using var shop = await CreateAsync(server);
        await shop.QueryAsync("CREATE TABLE sales(id int); CREATE PUBLICATION p FOR ALL TABLES");
        var first = await shop.StartAsync();
        var warning = Assert.Single(shop.Warnings.With("The publication p includes"));
        var tables = await shop.QueryAsync(Published);

        var second = await shop.StartAsync();
        await second.PublishAsync(Topic, new Order(1));
        await second.DisposeAsync();
        await shop.AgeAsync(SeatOf(second), "25 hours");
        await Cluster.UntilAsync(
            async () => await shop.CountSeatsAsync() == 1, () => "It remains.");
        await first.LeaveTopicAsync(Topic, force: true);

        Assert.Equal(0L, await shop.QueryAsync("SELECT count(*) FROM gossip_seats.entries"));
        Assert.Equal(tables, await shop.QueryAsync(Published));
        Assert.Null(await shop.QueryAsync("""
            SELECT relname::text FROM pg_class WHERE relnamespace = 'gossip_seats'::regnamespace
            AND relkind = 'r' AND relreplident = 'd'
            AND oid NOT IN (SELECT indrelid FROM pg_index WHERE indisprimary)
            """));
        Assert.DoesNotContain("each new seat", warning, StringComparison.Ordinal);
        await shop.QueryAsync(warning.Split("your own tables: ")[1]);
        Assert.Equal("sales", await shop.QueryAsync(Published));
    }

    [StoreFact]
    public async Task A_start_knows_every_table_that_the_first_one_has_created()
    {
        await using var shop = await CreateAsync(server);
        await shop.StartAsync();

        var created = (string[])(await shop.QueryAsync(
            "SELECT array_agg(tablename::text) FROM pg_tables WHERE schemaname = 'gossip_seats'"))!;

        Assert.Equal(
            ["format", "left_topics", "networks", "readings", "seats"],
            created.Except(SharedSchema.Tables).Order(StringComparer.Ordinal));
    }

    /// <summary>A stop waits only briefly for the release of its seat.</summary>
    private static Task UntilDisconnectedAsync(Instances shop) => Cluster.UntilAsync(
        async () => await shop.QueryAsync("SELECT count(*) FROM pg_stat_activity "
            + "WHERE datname = current_database() AND application_name LIKE 'gossip-%'") is 0L,
        () => "An instance is still connected.");
}
