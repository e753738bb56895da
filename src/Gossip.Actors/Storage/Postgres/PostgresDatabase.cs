using System.Net.Sockets;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>A database of PostgreSQL, as a store uses it.</summary>
internal class PostgresDatabase(PostgresConnections connections) : ISqlDatabase
{
    /// <summary>The schema of the store; see <see cref="PostgresPlacement"/>.</summary>
    public string Schema { get; set; } = PostgresSchema.Name;

    /// <summary>Whether the tables have been created or migrated.</summary>
    public bool HasTables { get; set; }

    public string Name => connections.Connector.Name;

    public string? Fault => connections.Fault;

    public virtual int ReadersMax => ISqlDatabase.DefaultReadersMax;

    /// <summary>Keeps other nodes from writing. The lock's key is "Goss".</summary>
    public virtual string WriterLock => "SELECT pg_advisory_lock(1198486387);";

    protected PostgresConnections Connections => connections;

    /// <summary>Poolers refuse or ignore a search path that is sent as a start-up parameter.
    /// </summary>
    protected virtual string SessionSetup => $"SET search_path TO {Schema}";

    /// <summary>Adapts a statement of the store to the names that its tables have here.</summary>
    public virtual string Translate(string sql) => sql;

    /// <summary>
    /// Returns a statement with which each transaction of a new writer's connection begins, and
    /// which fails if the node may no longer write. A restore can replace the tables without ending
    /// the connection.
    /// </summary>
    /// <exception cref="StoreException">The tables are being restored.</exception>
    public virtual string? CreateWriteCheck(PostgresConnection connection)
    {
        if (!HasTables)
        {
            return null;
        }

        var tables =
            new PostgresTables(Schema, connection.Scalar(PostgresTables.ListParts, Schema));
        PostgresSchema.ThrowUnlessComplete(tables, PostgresSchema.Version, this);
        var meta = (long)connection.Scalar("SELECT 'meta'::regclass::oid::bigint")!;
        return PostgresTables.CreateCheck(meta);
    }

    public void ThrowUnlessUtf8(SqlSession session)
    {
        if (session.Scalar("SHOW server_encoding") is not ("UTF8" or "SQL_ASCII"))
        {
            throw new StoreException(
                StoreFault.Io, $"Create the database '{Name}' with ENCODING UTF8.");
        }
    }

    /// <summary>The writer's session does this by itself, before its next statement.</summary>
    public bool TryRecover(SqlSession writer) => true;

    public SqlSession OpenReader() => new PostgresSession(this);

    public Task<T> RunAsync<T>(Func<T> work, CancellationToken stop) =>
        PostgresThreads.RunAsync(work, stop);

    /// <param name="prepare">What it throws ends the connection.</param>
    public PostgresConnection Connect(Action<PostgresConnection> prepare)
    {
        var connection = connections.Open(connections.HaveOwnSessions ? SessionSetup : "");
        try
        {
            prepare(connection);
            if (connections.HaveOwnSessions)
            {
                connection.Scalar(HotRow.PlannerSetup);
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public bool IsOfOneBatch(Exception e) => e is InvariantException
        or StoreException { Fault: StoreFault.Superseded }
        or PostgresException { SqlState: PostgresErrorCodes.UniqueViolation };

    /// <summary>FATAL and PANIC may come after the commit was written.</summary>
    public bool IsKnownRollback(Exception e) =>
        e is PostgresException { InvariantSeverity: "ERROR" };

    public virtual Exception Map(Exception e) => e switch
    {
        PostgresException { SqlState: PostgresErrorCodes.UniqueViolation } =>
            new InvariantException($"An entry or a position is stored twice ({e.Message})."),
        NpgsqlException or SocketException or TimeoutException or FormatException
            or InvalidCastException => PostgresErrors.Classify(e).ToException(Name, e),
        _ => e,
    };
}
