using System.Net.Sockets;
using Gossip.Actors;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Tests.Nodes;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>A node leaves a server that cannot serve it, with each database setting.</summary>
[Row("G50")]
[Slow]
public sealed class PostgresConnectionTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    [PostgresTheory]
    [InlineData("shared-database")]
    [InlineData("database")]
    [InlineData("actor-database")]
    public async Task Connections_that_have_become_read_only_are_replaced(string setting)
    {
        var database = await server.CreateDatabaseAsync();
        await using var node = await StartAsync(setting, database);
        var actor = await node.AttachAsync("news", "writer", () => new EventWriter());
        Assert.Equal("stored", await EventWriter.WriteAsync(actor));

        // A setting of a database applies only to new sessions, and overrides the server's.
        var name = new NpgsqlConnectionStringBuilder(database).Database;
        await using var administrator = new NpgsqlConnection(database);
        await administrator.OpenAsync();
        await RunAsync($"ALTER DATABASE {name} SET default_transaction_read_only = off");
        await RunAsync("ALTER SYSTEM SET default_transaction_read_only = on");
        try
        {
            await RunAsync("SELECT pg_reload_conf()");
            await Cluster.UntilAsync(
                async () => await RunAsync("SHOW transaction_read_only") is "on",
                () => "The sessions are still writable.");

            await UntilStoredAsync(node, actor);
        }
        finally
        {
            await RunAsync("ALTER SYSTEM RESET default_transaction_read_only");
            await RunAsync("SELECT pg_reload_conf()");
            await Cluster.UntilAsync(
                async () => await RunAsync("SHOW transaction_read_only") is "off",
                () => "The sessions are still read-only.");
        }

        async Task<object?> RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, administrator);
            return await command.ExecuteScalarAsync();
        }
    }

    /// <summary>The cases run together, because each takes the real time of a deadline.</summary>
    [StoreFact]
    public Task Silent_connections_end_without_a_command_timeout_and_slow_statements_do_not() =>
        Task.WhenAll(
            SurviveSilenceAsync("shared-database"),
            SurviveSilenceAsync("database"),
            RunSlowStatementAsync());

    [StoreFact]
    public async Task A_start_waits_for_a_free_connection_and_says_why()
    {
        var database = await server.CreateDatabaseAsync();
        var name = new NpgsqlConnectionStringBuilder(database).Database;
        await PostgresServer.QueryAsync(
            database,
            "CREATE ROLE limited LOGIN CONNECTION LIMIT 0; "
            + $"GRANT ALL ON DATABASE {name} TO limited");
        var log = new LoggedWarnings();

        var starting = StartAsync("shared-database", $"{database};Username=limited", log);
        await Cluster.UntilAsync(
            () => Task.FromResult(log.With("has no free connections").Length > 0),
            () => "The start gives no reason.");
        await PostgresServer.QueryAsync(database, "ALTER ROLE limited CONNECTION LIMIT -1");

        await using var node = await starting;
        await UntilReadyAsync(node);
    }

    [StoreFact]
    public async Task A_connection_to_a_restarted_server_ends_those_to_the_former_one()
    {
        var connections = new PostgresConnections(new(server.DefaultDatabase));
        using var former = connections.Open("");
        using var sibling = connections.Open("");
        Assert.True(former.IsUsable);
        await server.KillAsync();
        await server.StartAsync();

        using var next = connections.Open("");

        Assert.Equal((false, true), (former.IsUsable, next.IsUsable));
    }

    [StoreFact]
    public async Task A_timeout_of_a_later_statement_fails_the_call()
    {
        var database = await server.CreateDatabaseAsync();
        using var connection = new PostgresConnections(new(database)).Open("");
        using var impatient =
            new PostgresConnections(new($"{database};Command Timeout=5")).Open("");
        connection.Scalar("SELECT pg_advisory_lock(1)");

        Assert.Throws<NpgsqlException>(
            () => impatient.Scalar("SELECT 1; SELECT pg_advisory_lock(1)"));
    }

    private static async Task<GossipNode> StartAsync(
        string setting, string database, LoggedWarnings? log = null)
    {
        var parts = new GossipDependencies { DatabaseWait = Deadline };
        parts.Messages.Add<EventWriter.Written>("written");
        var common = new GossipOptions { Times = RigDefaults.Times, Topics = [Cluster.Topic] };
        var options = setting switch
        {
            "shared-database" => common with { SharedDatabase = database, Listen = "127.0.0.1:0" },
            "database" => common with { Database = database },
            _ => common with { ActorDatabase = database, AllowInMemory = true },
        };
        return await GossipNode.StartAsync(options, parts, log ?? new(), TimeProvider.System);
    }

    private static Task UntilReadyAsync(GossipNode node) => Cluster.UntilAsync(
        async () => (await node.CheckAsync()).IsEmpty,
        () => string.Join(' ', node.Readiness.Known));

    /// <summary>An actor that fails is restarted, perhaps before it has answered.</summary>
    private static async Task UntilStoredAsync(GossipNode node, Akka.Actor.IActorRef actor)
    {
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => Cluster.PublishAsync(node, "x")) is null,
            () => "Publishing still fails.");
        await Cluster.UntilAsync(
            async () =>
            {
                var writing = EventWriter.WriteAsync(actor);
                var pause = Task.Delay(TimeSpan.FromSeconds(5), TimeProvider.System);
                await Task.WhenAny(writing, pause);
                return writing is { IsCompletedSuccessfully: true, Result: "stored" };
            },
            () => $"{node.Actors().Single()}");
    }

    private async Task SurviveSilenceAsync(string setting)
    {
        var database = await server.CreateDatabaseAsync();
        var socket = new UnixDomainSocketEndPoint(
            $"{new NpgsqlConnectionStringBuilder(database).Host}/.s.PGSQL.5432");
        var era = 0;
        using var relay = new TcpRelay(() =>
        {
            var born = era;
            return new(socket, async (_, end) =>
            {
                var pause = born == era ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
                await Task.Delay(pause, TimeProvider.System, end);
                return true;
            });
        });
        var log = new LoggedWarnings();
        await using var node = await StartAsync(
            setting, $"{database};Host=127.0.0.1;Port={relay.Address.Port};Command Timeout=0", log);
        await Cluster.PublishAsync(node, "before");

        Interlocked.Increment(ref era);

        var expired = new CancellationToken(canceled: true);
        await Cluster.UntilAsync(
            async () => (await node.Readiness.ProbeAsync(expired, default))
                .Any(reason => reason.Contains("not completed a write", StringComparison.Ordinal)),
            () => "The node is still ready.");
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(
                () => Cluster.PublishAsync(node, "after").WaitAsync(Deadline, TimeProvider.System))
                is null,
            () => "Publishing still fails.");
        Assert.Equal(["before", "after"], await Cluster.ReadAllAsync(node));
        Assert.NotEmpty(log.With("has not answered for"));
        await UntilReadyAsync(node);
    }

    private Task RunSlowStatementAsync() => Task.Run(() =>
    {
        var database = new PostgresDatabase(
            new PostgresConnections(new($"{server.DefaultDatabase};Command Timeout=0")));
        using var session = database.OpenReader();
        var backend = session.Scalar("SELECT pg_backend_pid()");

        Assert.Equal(backend, session.Scalar("SELECT pg_backend_pid() FROM pg_sleep(13)"));
    });
}
