using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Reflection;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Tests.Library;
using Gossip.Tests.Lifecycle;
using Gossip.Tests.Seats;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>A node shares Npgsql with its application, and does not disturb it.</summary>
[Row("G56")]
[Slow]
[Collection(nameof(TracingTests))] // A listener receives the spans of all tests.
public sealed class PostgresDriverTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_read_only_session_does_not_make_the_node_skip_its_host()
    {
        var standby = await server.CreateStandbyAsync();
        try
        {
            var hosts = $"{HostOf(standby)},{HostOf(server)}";
            var connector = new PostgresConnector($"{server.DefaultDatabase};Host={hosts}");
            await using var first = connector.Open();
            await using var command =
                new NpgsqlCommand("SET default_transaction_read_only = on", first);
            await command.ExecuteNonQueryAsync();

            await using var second = connector.Open();

            Assert.Equal(HostOf(server), second.Host);
        }
        finally
        {
            await standby.DisposeAsync();
        }
    }

    [StoreFact]
    public async Task A_node_with_borrowed_connections_leaves_the_primary_to_the_application()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256);
        var now = TimeProvider.System.GetUtcNow();
        using var root = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var primary = new PostgresServer();
        await primary.InitializeAsync();
        var standby = await primary.CreateStandbyAsync();
        try
        {
            var port = await primary.RestartWithTlsAsync(
                root.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
            var builder = new NpgsqlDataSourceBuilder(
                $"{primary.DefaultDatabase};Host={IPAddress.Loopback}:{port},{HostOf(standby)};"
                + "SSL Mode=VerifyCA;Host Recheck Seconds=600");
            await using var source = builder.UseRootCertificate(root).BuildMultiHost();
            await using var shop = new Instances(primary.DefaultDatabase);
            var node = await shop.StartAsync(
                options => options with { SharedDatabase = null },
                new() { SharedDatabase = source });

            await node.PublishAsync(Instances.Topic, new Order(1), new() { PartitionKey = "k" });
            Assert.Equal([1], await Instances.ReadAsync(node, 1));

            await using var own =
                await source.OpenConnectionAsync(TargetSessionAttributes.ReadWrite);
            Assert.Equal(port, own.Port);
        }
        finally
        {
            await standby.DisposeAsync();
            await primary.DisposeAsync();
        }
    }

    [PostgresTheory]
    [InlineData("SET no_such_setting = 1", "42704", "log of its server")]
    [InlineData("PREPARE a AS SELECT 1; PREPARE a AS SELECT 1", "42P05", "session mode")]
    [InlineData("SELECT no_such_column FROM pg_class", "42703", "restore it from a backup")]
    public void Only_an_error_about_tables_advises_a_restore(string sql, string code, string advice)
    {
        var database = new PostgresDatabase(new(new(server.DefaultDatabase)));
        using var session = database.OpenReader();

        var cause = Assert.Throws<PostgresException>(() => session.Execute(sql));

        Assert.Equal(code, cause.SqlState);
        Assert.Contains(advice, database.Map(cause).Message, StringComparison.Ordinal);
    }

    [StoreFact]
    public async Task Without_the_rewriting_of_SQL_the_error_names_the_switch()
    {
        await using var shop = await Instances.CreateAsync(server);

        // Npgsql reads the switch once in a process.
        using var service = new LimitedProcess(["no-rewriting", shop.Database]);
        await service.AssertExitAsync(0);

        Assert.Contains(
            "Npgsql.EnableSqlRewriting, turn it on", service.Output, StringComparison.Ordinal);
        var node = await shop.StartAsync();
        await node.PublishAsync(Instances.Topic, new Order(1));
        Assert.Equal([1], await Instances.ReadAsync(node, 1));
    }

    [StoreFact]
    public async Task An_idle_node_begins_no_trace_and_a_statement_within_one_is_recorded()
    {
        const string Name = "traced";
        await server.QueryAsync($"CREATE DATABASE {Name}");
        var statements = 0;
        ConcurrentQueue<Activity> recorded = [];

        // It samples as OpenTelemetry does by default: new traces, and sampled ones.
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Npgsql",
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
            {
                Interlocked.Increment(ref statements);
                return span.Parent == default
                    || span.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
                    ? ActivitySamplingResult.AllDataAndRecorded
                    : ActivitySamplingResult.None;
            },
            ActivityStopped = span =>
            {
                if (span.Tags.Any(tag => tag.Value == Name))
                {
                    recorded.Enqueue(span);
                }
            },
        };
        ActivitySource.AddActivityListener(listener);
        await using var shop = new Instances($"{server.DefaultDatabase};Database={Name}");
        await shop.StartAsync();
        var started = Volatile.Read(ref statements);

        await Instances.UntilAsync(
            () => Volatile.Read(ref statements) > started + 10, "The node runs no statements.");

        Assert.Empty(recorded);
        using var connection = new PostgresConnections(new(shop.Database)).Open("");
        Assert.Null(Activity.Current);
        using var request = new Activity("request").Start();
        request.ActivityTraceFlags = ActivityTraceFlags.Recorded;
        connection.Scalar("SELECT 1");
        Assert.Same(request, Assert.Single(recorded).Parent);
    }

    [PostgresTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_connection_logs_in_with_a_new_token_that_is_not_kept(bool isAsynchronous)
    {
        var role = isAsynchronous ? "asynchronous" : "synchronous";
        await server.QueryAsync($"""
            CREATE ROLE {role} LOGIN;
            COPY (VALUES ('local all {role} password'), ('local all all trust'),
                ('local replication all trust')) TO '{HostOf(server)}/pg_hba.conf';
            SELECT pg_reload_conf()
            """);
        var login = $"{server.DefaultDatabase};Username={role}";
        await Nodes.Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(
                () => PostgresServer.QueryAsync(login, "SELECT 1")) is NpgsqlException,
            () => "The role needs no password.");
        var tokens = 0;
        await using var source = new NpgsqlDataSourceBuilder(login).UsePasswordProvider(
            _ => isAsynchronous ? throw new NotSupportedException() : Sign(),
            (_, _) => isAsynchronous ? new(Sign()) : throw new NotSupportedException()).Build();
        var connections = new PostgresConnections(new DataSourceConnector(source));

        for (var i = 0; i < 3; i++)
        {
            using var connection = connections.Open("");
            Assert.Equal(role, connection.Scalar("SELECT current_user::text"));
        }

        var kept = (IDictionary)typeof(NpgsqlConnection).Assembly.GetType("Npgsql.PoolManager")!
            .GetProperty("Pools", BindingFlags.Static | BindingFlags.NonPublic)!.GetValue(null)!;
        Assert.Equal(3, tokens);
        Assert.DoesNotContain(
            kept.Keys.Cast<string>(), key => key.Contains("signed-", StringComparison.Ordinal));

        string Sign()
        {
            var token = $"signed-{++tokens}";
            using var administrator = NpgsqlDataSource.Create(server.DefaultDatabase);
            using var command =
                administrator.CreateCommand($"ALTER ROLE {role} PASSWORD '{token}'");
            command.ExecuteNonQuery();
            return token;
        }
    }

    private static string HostOf(PostgresServer server) =>
        new NpgsqlConnectionStringBuilder(server.DefaultDatabase).Host!;
}
