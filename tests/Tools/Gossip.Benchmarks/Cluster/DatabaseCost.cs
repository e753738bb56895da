using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Cluster;

/// <summary>What a PostgreSQL server has stored and done so far, or for each message.</summary>
/// <param name="TableBytes">The size of one database's tables and indexes.</param>
/// <param name="LogBytes">The server's write-ahead log.</param>
/// <param name="Statements">The statements that its clients have sent.</param>
internal sealed record DatabaseCost(double TableBytes, double LogBytes, double Statements)
{
    private const string Query = """
        SELECT ARRAY[(SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables),
            pg_current_wal_insert_lsn() - '0/0', (SELECT sum(calls) FROM pg_stat_statements)
        ]::float8[]
        """;

    /// <summary>Restarts a server so that it counts statements.</summary>
    public static async Task EnableAsync(PostgresServer server)
    {
        await server.QueryAsync("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements");
        await server.KillAsync();
        await server.StartAsync();
    }

    public static async Task<DatabaseCost> ReadAsync(string database)
    {
        await PostgresServer.QueryAsync(
            database, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements");
        var values = (double[])(await PostgresServer.QueryAsync(database, Query))!;
        return new(values[0], values[1], values[2]);
    }

    public DatabaseCost Since(DatabaseCost before, double messages) => new(
        (TableBytes - before.TableBytes) / messages, (LogBytes - before.LogBytes) / messages,
        (Statements - before.Statements) / messages);
}
