using System.Diagnostics;
using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging;
using Npgsql;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Counts what seats cost the server, in blocks, statements and bytes.</summary>
[Row("G50")]
[Slow]
public sealed class SeatCostTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Reset = "SELECT pg_stat_statements_reset()";

    [StoreFact]
    public async Task Appends_and_follows_do_not_read_the_row_versions_that_a_snapshot_keeps()
    {
        const int Pages = 150;
        const int Publishes = 30;
        await using var shop = await CreateCountedAsync();
        var (node, other) = (await shop.StartAsync(), await shop.StartAsync());
        await other.PublishAsync(Topic, new Order(0));
        await ReadAsync(node, 1);

        // The plans are made, and kept, while each table has one page.
        await shop.QueryAsync("ANALYZE");
        await PublishAsync(15);
        await using var backup = new NpgsqlConnection(shop.Database);
        await backup.OpenAsync();
        await using var begin =
            new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", backup);
        await begin.ExecuteNonQueryAsync();
        await RewriteAsync("logs", "head", "true");
        await RewriteAsync("topics", "position", "true");
        await RewriteAsync("meta", "value", "key = 'commit'");

        await shop.QueryAsync(Reset);
        await PublishAsync(Publishes);
        await StoreOf(node).FindChangedAsync(default);

        var most = (string[])(await shop.QueryAsync($"""
            SELECT ARRAY[blocks::text, query] FROM pg_stat_statements,
                LATERAL (SELECT (shared_blks_hit + shared_blks_read) / calls) AS each_call(blocks)
            WHERE calls >= {Publishes} OR query ~ 'SELECT changes . revision' ORDER BY blocks DESC
            """))!;
        Assert.True(
            int.Parse(most[0], CultureInfo.InvariantCulture) is > 0 and <= Pages / 2,
            $"{most[0]} blocks: {most[1]}");

        async Task PublishAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                await node.PublishAsync(Topic, new Order(i), new() { PartitionKey = "k" });
                await other.PublishAsync(Topic, new Order(i));
            }
        }

        // A search by key would visit all earlier versions, and take quadratic time.
        Task RewriteAsync(string table, string column, string condition) => shop.QueryAsync($"""
            DO $$
            DECLARE places tid[] :=
                ARRAY(SELECT ctid FROM gossip_seats.{table} WHERE {condition} FOR UPDATE);
            BEGIN
                SET LOCAL enable_seqscan = off;
                WHILE pg_relation_size('gossip_seats.{table}') < {Pages} * 8192 LOOP
                    WITH moved AS (UPDATE gossip_seats.{table} SET {column} = {column}
                        WHERE ctid = ANY(places) RETURNING ctid)
                    SELECT array_agg(ctid) INTO places FROM moved;
                END LOOP;
            END $$
            """);
    }

    [StoreFact]
    public async Task A_new_seat_joins_many_topics_together_and_says_so()
    {
        const int Topics = 100;
        await using var shop = await CreateCountedAsync();
        var first = await shop.StartAsync();
        var held = new TaskCompletionSource();
        var store = first.StoreFeatures.Database!;
        var holding = store.Writer.DoAsync((_, _) => held.Task.GetAwaiter().GetResult(), default);
        var names = Enumerable.Range(0, Topics).Select(i => new TopicName($"t{i}")).ToList();
        var joins = Task.WhenAll(names.Select(name => store.JoinAsync(name, null, default)));
        held.SetResult();
        await Task.WhenAll(holding, joins);
        Assert.Equal(1, await CountCommitsAsync(first));

        await shop.QueryAsync(Reset);
        var log = new LoggedWarnings { Level = LogLevel.Information };
        await using var second =
            await GossipNode.StartAsync(shop.Options, new(), log, TimeProvider.System);

        Assert.Empty(names.Except(second.JoinedTopics.Select(topic => topic.Name)));
        Assert.Single(log.With($"has 0 of {Topics}"));
        Assert.InRange(await CountCommitsAsync(second), 1, Topics / 10);

        // The shared topics can have entries, so the new seat must load each of them.
        var perTopic = await shop.QueryAsync(
            $"SELECT sum(calls)::bigint / {Topics} FROM pg_stat_statements "
            + $"WHERE calls >= {Topics} AND query ~ 'topic'");
        Assert.InRange((long)perTopic!, 1, 14);

        async Task<long> CountCommitsAsync(GossipNode node) => (long)(await shop.QueryAsync(
            "SELECT count(DISTINCT xmin::text) FROM gossip_seats.seat_topics "
            + $"WHERE seat = {SeatOf(node)} AND name ~ '^t'"))!;
    }

    [StoreFact]
    public async Task A_large_store_without_retention_is_advice_until_the_remedy_is_applied()
    {
        await using var shop = await CreateCountedAsync();
        var parts = new GossipDependencies
        {
            DecorateJob = job => job.Name == "seat-growth"
                ? job with { FirstDelay = default, Interval = TimeSpan.FromMilliseconds(50) }
                : job,
        };
        var kept = new GossipRetentionOptions { Protected = [new("audit")] };
        var node = await shop.StartAsync(options => options with { Retention = kept }, parts);
        foreach (var topic in new[] { Topic, "bills", "audit" })
        {
            await node.PublishAsync(topic, new Order(1));
        }

        await shop.QueryAsync("UPDATE gossip_seats.logs SET bytes = 500 << 20");
        Assert.Empty(await node.GrowthWarningsAsync(default));

        await shop.QueryAsync("UPDATE gossip_seats.logs SET bytes = 600 << 20");
        var advice = Assert.Single(await node.GrowthWarningsAsync(default)).Text;
        Assert.Contains("1.2 GiB", advice, StringComparison.Ordinal);
        Assert.Contains("'orders' (600 MiB)", advice, StringComparison.Ordinal);
        Assert.DoesNotContain("'audit'", advice, StringComparison.Ordinal);
        await UntilAsync(() => shop.Warnings.With("1.2 GiB").Length == 1, "It is not logged once.");
        Assert.Empty(node.Status().Problems);

        await node.DisposeAsync();
        kept = kept with { Keep = TimeSpan.FromDays(30) };
        node = await shop.StartAsync(options => options with { Retention = kept });
        Assert.Equal(1, SeatOf(node));
        Assert.Empty(await node.GrowthWarningsAsync(default));
    }

    [StoreFact]
    [Row("G56")]
    public async Task A_seat_stores_the_progress_of_another_seats_worker_rarely_but_in_the_end()
    {
        await using var shop = await CreateCountedAsync();
        var nodes = await OneStoreTests.StartConnectedAsync(shop, 2);
        await nodes[0].Groups.JoinAsync<Order>(Topic, "mail", (_, _) => Task.CompletedTask);
        await HandleAsync(1, 1);
        await shop.QueryAsync("""
            CREATE TABLE writes(seat integer);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO public.writes VALUES(NEW.seat); RETURN NULL; END';
            CREATE TRIGGER note AFTER INSERT OR UPDATE ON gossip_seats.consumer_groups
                FOR EACH ROW EXECUTE FUNCTION note()
            """);
        var watch = Stopwatch.StartNew();

        await HandleAsync(2, 20);

        var writes = await shop.QueryAsync(
            $"SELECT count(*) FROM writes WHERE seat = {SeatOf(nodes[1])}");
        Assert.InRange((long)writes!, 0, 2 + (watch.Elapsed.TotalSeconds / 2));

        async Task HandleAsync(int first, int last)
        {
            for (var i = first; i <= last; i++)
            {
                await nodes[1].PublishAsync(Topic, new Order(i));
                await Cluster.UntilAsync(
                    async () => await nodes[1].Groups.FindAsync(Topic, "mail") is { Lag: 0 },
                    () => "The progress has not arrived.");
            }

            await Cluster.UntilAsync(
                async () => (await ReadStoredAsync()).Any(range => range.Entries.Last == last),
                () => "The other seat has not stored the progress.");
        }

        async Task<IEnumerable<MessageRange>> ReadStoredAsync()
        {
            var rows =
                await StoreOf(nodes[0]).ReadOtherGroupsAsync([new TopicRef(Topic).Id], default);
            return GroupRows.DecodeAll(rows.Select(row => (row.Group, row.State)))
                .SelectMany(group => group.State!.Progress.Ranges);
        }
    }

    [PostgresTheory]
    [Row("G55")]
    [InlineData(10)]
    [InlineData(1000)]
    public async Task A_dead_letter_costs_the_same_however_many_are_retried(int perEntry)
    {
        await using var shop = await CreateCountedAsync();
        var node = await shop.StartAsync();
        List<object?> queries = [];

        var (few, many) = (await CountAsync(100), await CountAsync(1000));

        // The indexes get one level deeper, and the node has only the newest letters in memory.
        Assert.True(many <= few + 4, $"{few}, {many}\n{string.Join("\n\n", queries)}");

        async Task<double> CountAsync(int letters)
        {
            await DeadLetterCostTests.MakeAsync(node, $"t{letters}", letters, perEntry);
            await shop.QueryAsync(Reset);
            var retry = await node.Groups.RetryDeadLettersAsync($"t{letters}", "invoicing");
            Assert.Equal(letters, retry.SentBack);
            var blocks = await shop.QueryAsync(
                "SELECT sum(shared_blks_hit + shared_blks_read)::bigint FROM pg_stat_statements "
                + "WHERE query ~ '^SELECT.*(entries|message_ids)'");
            queries.Add(await shop.QueryAsync(
                "SELECT string_agg(concat_ws(' ', calls, shared_blks_hit, right(query, 250)), "
                + "E'\\n' ORDER BY shared_blks_hit DESC) FROM pg_stat_statements "
                + "WHERE query ~ '^SELECT.*(entries|message_ids)'"));
            return (long)blocks! / (double)letters;
        }
    }

    /// <summary>The server loads <c>pg_stat_statements</c> only at its start.</summary>
    private async Task<Instances> CreateCountedAsync()
    {
        if (await PostgresServer.QueryAsync(
            server.DefaultDatabase, "SHOW shared_preload_libraries") is "")
        {
            await PostgresServer.QueryAsync(
                server.DefaultDatabase,
                "ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements");

            // After a vacuum, appends read more of the old row versions than the tests allow.
            await server.QueryAsync("ALTER SYSTEM SET autovacuum = off");
            await server.KillAsync();
            await server.StartAsync();
        }

        var shop = await CreateAsync(server);
        await shop.QueryAsync("CREATE EXTENSION pg_stat_statements");
        return shop;
    }
}
