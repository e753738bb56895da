using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Gossip.Tests.Seats;
using Npgsql;

namespace Gossip.Tests.Storage;

[Row("E1")]
[Slow]
public sealed partial class PostgresPoolerTests(PostgresServer server)
    : IClassFixture<PostgresServer>
{
    private const string ListLeftovers = """
        SELECT array(SELECT name FROM pg_settings WHERE source = 'session'
            AND name NOT IN ('application_name', 'client_encoding', 'transaction_isolation')
            UNION ALL SELECT statement FROM pg_prepared_statements)
        """;

    /// <summary>PgBouncer gives a connection of the server to only 20 clients at a time.</summary>
    [ShellFact(PgBouncer.Probe)]
    public async Task Thirty_topic_actors_store_events_through_PgBouncer_with_its_defaults()
    {
        var database = await server.CreateDatabaseAsync();
        using var pooler = await PgBouncer.StartAsync(database);
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", o => o with { Database = pooler.Url });
        var first = await EventWriter.AttachAsync(cluster, node);
        Assert.Equal("stored", await EventWriter.WriteAsync(first));
        var actors = await Task.WhenAll(Enumerable.Range(0, 30).Select(
            i => node.AttachAsync(Cluster.Topic, $"writer-{i}", () => new EventWriter(), default)));

        // The first round waits for the actors to start, so only later ones write all at once.
        for (var round = 0; round < 3; round++)
        {
            var answers = await Task.WhenAll(actors.Select(EventWriter.WriteAsync));
            Assert.All(answers, answer => Assert.Equal("stored", answer));
        }
    }

    [ShellFact(PgBouncer.Probe), Row("G56")]
    public async Task Transaction_mode_is_refused_beside_busy_clients_and_nothing_is_left_behind()
    {
        await using var shop = await Instances.CreateAsync(server);
        using var pooler = await PgBouncer.StartAsync(shop.Database, "transaction");
        await using var application = NpgsqlDataSource.Create(pooler.ConnectionString);
        using var end = new CancellationTokenSource();
        var clients = Enumerable.Range(0, 4).Select(_ => QueryAsync()).ToList();
        try
        {
            for (var start = 0; start < 12; start++)
            {
                await AssertRefusedAsync(shop, pooler);
            }
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(clients);
        }

        Assert.Empty(await FindLeftoversAsync(application, sessions: 8));

        async Task QueryAsync()
        {
            while (!end.IsCancellationRequested)
            {
                await using var command = application.CreateCommand("SELECT pg_sleep(0.001)");
                await command.ExecuteNonQueryAsync();
            }
        }
    }

    [ShellFact(PgBouncer.Probe), Row("G56")]
    public async Task Transaction_mode_is_refused_if_two_sessions_serve_in_turns()
    {
        await using var shop = await Instances.CreateAsync(server);
        using var pooler =
            await PgBouncer.StartAsync(shop.Database, "transaction", "server_round_robin = 1");
        await using var application = NpgsqlDataSource.Create(pooler.ConnectionString);
        Assert.Empty(await FindLeftoversAsync(application, sessions: 2));

        await AssertRefusedAsync(shop, pooler);

        Assert.Empty(await FindLeftoversAsync(application, sessions: 2));
    }

    [ShellFact(PgBouncer.Probe), Row("G56")]
    public async Task Topic_actors_leave_no_setting_behind_a_pooler_in_transaction_mode()
    {
        var database = await CreateDatabaseAsync("synchronous_commit = off");
        using var pooler =
            await PgBouncer.StartAsync(database, "transaction", "default_pool_size = 1");
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync(
            "a", options => options with { ActorDatabase = pooler.ConnectionString });

        var actor = await EventWriter.AttachAsync(cluster, node);

        Assert.Equal("stored", await EventWriter.WriteAsync(actor));
        await using var application = NpgsqlDataSource.Create(pooler.ConnectionString);
        Assert.Empty(await FindLeftoversAsync(application, sessions: 1));
    }

    /// <summary>RDS Proxy shares a session until it sees SET, according to its manual.</summary>
    [ShellFact(PgBouncer.Probe), Row("G56")]
    public async Task Both_connections_that_examine_a_pooler_begin_with_SET()
    {
        await using var shop = new Instances(await CreateDatabaseAsync("log_statement = 'all'"));
        using var pooler = await PgBouncer.StartAsync(shop.Database);

        await shop.StartAsync(options => options with { SharedDatabase = pooler.Url });

        var log = (string)(await server.QueryAsync("SELECT pg_read_file('log')"))!;
        var examined = LoggedStatement().Matches(log)
            .GroupBy(line => line.Groups["pid"].Value, line => line.Groups["sql"].Value)
            .Where(session => session.Any(sql => sql.Contains("pid(),", StringComparison.Ordinal)))
            .Select(session => session.First(sql => sql.StartsWith("SET ", StringComparison.Ordinal)
                || sql.Contains("pg_backend_pid", StringComparison.Ordinal)));
        Assert.Equal(["SET", "SET"], examined.Select(sql => sql.Split(' ')[0]));
    }

    private static async Task AssertRefusedAsync(Instances shop, PgBouncer pooler)
    {
        GossipOptions[] settings =
        [
            shop.Options with { SharedDatabase = pooler.Url },
            new() { Database = pooler.Url, Listen = "127.0.0.1:0" },
        ];
        foreach (var options in settings)
        {
            var refusal =
                await Assert.ThrowsAsync<GossipException>(() => shop.StartAsync(_ => options));
            Assert.Contains("in transaction mode", refusal.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>Each open transaction holds another session of the pooler.</summary>
    private static async Task<string[]> FindLeftoversAsync(NpgsqlDataSource source, int sessions)
    {
        await using var connection = await source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var command = new NpgsqlCommand(ListLeftovers, connection);
        var found = (string[])(await command.ExecuteScalarAsync())!;
        return sessions == 1
            ? found
            : [.. found, .. await FindLeftoversAsync(source, sessions - 1)];
    }

    [GeneratedRegex(@"\[(?<pid>\d+)\] LOG:  execute <unnamed>: (?<sql>.*)")]
    private static partial Regex LoggedStatement();

    private async Task<string> CreateDatabaseAsync(string setting)
    {
        var database = await server.CreateDatabaseAsync();
        var name = new NpgsqlConnectionStringBuilder(database).Database;
        await server.QueryAsync($"ALTER DATABASE {name} SET {setting}");
        return database;
    }
}
