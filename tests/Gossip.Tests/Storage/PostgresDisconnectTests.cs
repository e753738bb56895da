using System.Data;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.Actors.Storage.Sql;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>The driver does not always report a lost connection with its own exception.</summary>
[Slow]
public sealed class PostgresDisconnectTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task A_statement_outside_a_transaction_is_repeated_on_a_new_connection()
    {
        using var session = CreateMisreportingDatabase().OpenReader();
        await DisconnectAsync(session);

        Assert.Equal(1, session.Scalar("SELECT 1"));
    }

    [StoreFact]
    public async Task A_commit_fails_with_an_error_of_the_store_and_is_not_repeated()
    {
        var database = CreateMisreportingDatabase();
        using var session = database.OpenReader();
        session.Begin(writes: true);
        await DisconnectAsync(session);

        var failure = Assert.Throws<NpgsqlException>(session.Commit);

        Assert.IsType<ObjectDisposedException>(failure.InnerException);
        Assert.Equal(StoreFault.Io, Assert.IsType<StoreException>(database.Map(failure)).Fault);
        Assert.False(database.IsKnownRollback(failure));
    }

    [StoreFact]
    public void An_error_on_a_working_connection_is_unchanged()
    {
        var connections = new PostgresConnections(new(server.DefaultDatabase));
        using var session = new PostgresDatabase(connections).OpenReader();

        Assert.Throws<InvalidCastException>(() => session.Scalar("SELECT ?1", new Version()));
    }

    private Task<object?> DisconnectAsync(SqlSession session) => PostgresServer.QueryAsync(
        server.DefaultDatabase,
        $"SELECT pg_terminate_backend({session.Scalar("SELECT pg_backend_pid()")}, 60000)");

    private PostgresDatabase CreateMisreportingDatabase() =>
        new(new PostgresConnections(new MisreportingConnector(server.DefaultDatabase)));

    /// <summary>Has the result of the driver's race, which a test cannot schedule.</summary>
    private sealed class MisreportingConnector(string database) : PostgresConnector(database)
    {
        protected override NpgsqlConnection OpenWith(NpgsqlConnectionStringBuilder settings)
        {
            var connection = base.OpenWith(settings);
            connection.StateChange += (_, _) => ObjectDisposedException.ThrowIf(
                connection.FullState == ConnectionState.Broken, connection);
            return connection;
        }
    }
}
