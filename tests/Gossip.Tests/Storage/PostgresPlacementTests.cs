using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Storage;

/// <summary>Where the tables go, for roles that do not own the database.</summary>
[Row("E1")]
[Slow]
public sealed class PostgresPlacementTests(PostgresServer server)
    : IClassFixture<PostgresServer>, IAsyncLifetime
{
    private const string ToPublic = "DROP SCHEMA public; ALTER SCHEMA gossip RENAME TO public";

    private readonly TestDirectory _directory = new();
    private string _database = "";
    private string _role = "";

    private string AsRole => $"{_database};Username={_role}";

    public async Task InitializeAsync()
    {
        _database = await server.CreateDatabaseAsync();
        _role = $"role_{await QueryAsync("SELECT current_database()")}";
        await QueryAsync($"CREATE ROLE {_role} LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC");
    }

    public Task DisposeAsync() => Task.Run(_directory.Dispose);

    [StoreFact]
    public async Task A_missing_right_is_explained_and_the_actor_starts_once_it_is_granted()
    {
        var refusal = await Assert.ThrowsAsync<StoreException>(() => OpenAsync(AsRole));
        Assert.Contains("CREATE SCHEMA gossip AUTHORIZATION", refusal.Message);

        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var node = await cluster.StartAsync("a", o => o with { ActorDatabase = AsRole });
        var actor = await EventWriter.AttachAsync(cluster, node);
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Actors()[0].LastError is not null), () => "no error");
        Assert.Contains("CREATE SCHEMA gossip AUTHORIZATION", node.Actors()[0].LastError);

        await QueryAsync($"CREATE SCHEMA gossip AUTHORIZATION {_role}");
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));
        Assert.Equal(1L, await QueryAsync("SELECT count(*) FROM gossip.journal"));
        await WriteAsync(AsRole);
    }

    [StoreFact]
    public async Task A_node_whose_database_outlasts_its_key_cannot_own_a_topic()
    {
        var options = new GossipOptions { Database = _database, Listen = null };
        await using (var keyless = await StartAsync(options))
        {
            var refusal = await Assert.ThrowsAsync<GossipException>(
                () => keyless.Policies.CreateAsync("plans", new()));
            Assert.Equal(GossipErrorCodes.NoStore, refusal.Code);
            Assert.Contains("Set DataDirectory", refusal.Message);
        }

        await using var node = await StartAsync(options with { DataDirectory = _directory.Path });
        await node.Policies.CreateAsync("plans", new());

        static Task<GossipNode> StartAsync(GossipOptions options) =>
            GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);
    }

    [StoreFact]
    public async Task Tables_of_the_application_with_the_same_names_are_not_touched()
    {
        string[] names = [.. PostgresSchema.TablesOf(1), "journal", "snapshot"];
        await QueryAsync(string.Concat(
            names.Select(name => $"CREATE TABLE public.{name} AS SELECT 1 AS own;")));

        Assert.Null(await WriteAsync(_database));
        ActorTablesOf(_database).Prepare("news/actor/1");

        Assert.Equal((long)names.Length, await QueryAsync(
            "SELECT count(*) FROM information_schema.columns WHERE table_schema = 'public'"));
    }

    [StoreFact]
    public async Task A_store_stays_in_public_until_its_role_may_use_the_schema()
    {
        await QueryAsync($"CREATE SCHEMA gossip AUTHORIZATION {_role}");
        await WriteAsync(AsRole);
        await QueryAsync(ToPublic);

        Assert.Matches("^1 .*stay in the schema public", await DescribeAsync(AsRole));
        var actors = ActorTablesOf(AsRole);
        actors.Prepare("news/actor/1");
        Assert.Null(actors.Schema);

        await QueryAsync($"CREATE SCHEMA gossip AUTHORIZATION {_role}");
        Assert.Matches("^1 .*were moved", await DescribeAsync(AsRole));
        Assert.Equal("1 ", await DescribeAsync(AsRole));
    }

    [StoreFact]
    public async Task A_move_that_fails_changes_nothing()
    {
        await WriteAsync(_database);
        await QueryAsync($"{ToPublic}; CREATE SCHEMA gossip; CREATE TABLE gossip.late(own text)");

        await Assert.ThrowsAsync<StoreException>(() => OpenAsync(_database));

        Assert.Equal(1L, await QueryAsync(
            "SELECT count(*) FROM pg_tables WHERE schemaname = 'gossip'"));
    }

    [StoreFact]
    public async Task Of_two_stores_with_entries_neither_is_chosen_silently()
    {
        await WriteAsync(_database);
        await QueryAsync("ALTER SCHEMA gossip RENAME TO aside");
        await WriteAsync(_database);
        await QueryAsync("DROP SCHEMA public; ALTER SCHEMA aside RENAME TO public");
        Assert.Matches("^1 .*both contain a store", await DescribeAsync(_database));

        await QueryAsync("UPDATE gossip.meta SET value = '1' WHERE key IN ('schema', 'epoch')");
        var refusal = await Assert.ThrowsAsync<StoreException>(() => OpenAsync(_database));
        Assert.Contains("RENAME TO gossip_old", refusal.Message);
    }

    [StoreFact]
    public async Task No_schema_is_created_that_hides_the_journal_from_others_with_the_role()
    {
        await QueryAsync("CREATE TABLE public.journal(own text)");
        var actors = ActorTablesOf(_database);
        actors.Prepare("news/actor/1");
        Assert.Null(actors.Schema);
        Assert.Equal("public", await QueryAsync("SELECT current_schema()"));
    }

    [StoreFact]
    public async Task Settings_of_Npgsql_that_the_store_does_not_need_are_accepted() => Assert.Null(
        await WriteAsync($"{_database};Target Session Attributes=primary;Multiplexing=true"));

    [StoreFact]
    public async Task A_wrong_password_file_is_not_reported_as_damage()
    {
        var rules = (string)(await QueryAsync("SHOW hba_file"))!;
        await File.WriteAllTextAsync(rules, $"local all {_role} password\nlocal all all trust\n");
        await QueryAsync("SELECT pg_reload_conf()");
        var file = _directory.File("pgpass");
        await File.WriteAllTextAsync(file, "only-the-password\n");

        // The server reads its rules some time after the signal.
        Exception? refusal = null;
        await Cluster.UntilAsync(
            async () =>
            {
                refusal = await Record.ExceptionAsync(() => OpenAsync($"{AsRole};Passfile={file}"));
                return refusal is not StoreException { Fault: StoreFault.ReadOnly };
            },
            () => $"{refusal}");

        Assert.Equal(StoreFault.Io, Assert.IsType<StoreException>(refusal).Fault);
        Assert.Contains("host:port:database:user:password", refusal.Message);
        Assert.DoesNotContain("only-the-password", refusal.Message);
    }

    private static PostgresActorTables ActorTablesOf(string database) =>
        new(new(new PostgresConnections(new(database))), NullLogger.Instance);

    private Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(_database, sql);

    private Task<PostgresStore> OpenAsync(string database) =>
        PostgresStore.OpenAsync(database, _directory.Path, default);

    /// <summary>Stores one entry, and returns the notice of the opening.</summary>
    private async Task<string?> WriteAsync(string database)
    {
        await using var store = await OpenAsync(database);
        await store.JoinAsync(Cluster.Topic, null, default);
        await store.CommitAsync(new TestLog(Cluster.Topic, 1).Append(1, 1), 1, default);
        return store.PlacementNotice;
    }

    /// <summary>Returns the number of entries, and the notice of the opening.</summary>
    private async Task<string> DescribeAsync(string database)
    {
        await using var store = await OpenAsync(database);
        var statistics = await store.StatisticsAsync(new TestLog(Cluster.Topic, 1).Topic, default);
        return $"{statistics.Entries} {store.PlacementNotice}";
    }
}
