using System.Net.Sockets;
using Gossip.Actors.Protocol;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>A database of PostgreSQL, and what its errors mean for the person who runs the node.
/// </summary>
internal class PostgresDatabase(string connectionString) : ISqlDatabase
{
    private const string Unusable = "cannot be used. Check its server and the connection string";

    private readonly NpgsqlConnectionStringBuilder _settings = Unpooled(connectionString);

    /// <summary>The schema of the store; see <see cref="PostgresPlacement"/>.</summary>
    public string Schema { get; set; } = PostgresSchema.Name;

    public string Name =>
        $"{_settings.Host}:{_settings.Port}/{_settings.Database ?? _settings.Username}";

    public virtual int ReadersMax => ISqlDatabase.DefaultReadersMax;

    /// <summary>Keeps other nodes from writing. The lock's key is "Goss".</summary>
    public virtual string WriterLock => "SELECT pg_advisory_lock(1198486387);";

    /// <summary>Poolers refuse or ignore a search path that is sent as a start-up parameter.
    /// </summary>
    protected virtual string SessionSetup => $"SET search_path TO {Schema}";

    /// <summary>Adapts a statement of the store to the names that its tables have here.</summary>
    public virtual string Translate(string sql) => sql;

    /// <summary>
    /// Returns a statement with which each transaction of a new writer's connection begins, and
    /// which fails if the node may no longer write. Null if the lock suffices.
    /// </summary>
    public virtual string? CreateWriteCheck(NpgsqlConnection connection) => null;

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

    public NpgsqlConnection Connect(Action<NpgsqlConnection> prepare)
    {
        var connection = Open();
        try
        {
            using var standby =
                new NpgsqlCommand($"{SessionSetup}; SELECT pg_is_in_recovery()", connection);
            if (PostgresDisconnect.Detect(connection, standby.ExecuteScalar) is true)
            {
                // It would grant the lock, and answer reads with the past.
                throw new StoreException(
                    StoreFault.ReadOnly,
                    $"The database '{Name}' is a standby. Connect to the primary. If you list "
                    + "several hosts, add Target Session Attributes=primary.");
            }

            prepare(connection);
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
        PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable } => Explain(
            StoreFault.Locked,
            "is locked by another node or program. Each node needs its own database", e),
        PostgresException { SqlState: PostgresErrorCodes.DiskFull } =>
            Explain(StoreFault.Full, "is out of space. Free space on its server", e),
        PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction } =>
            Explain(StoreFault.ReadOnly, "does not accept writes. Connect to the primary", e),
        PostgresException
        {
            SqlState: PostgresErrorCodes.InsufficientPrivilege
                or PostgresErrorCodes.InvalidSchemaName,
        } => Explain(
            StoreFault.ReadOnly,
            "refuses this role, which must own the schema gossip and the node's tables. "
            + PostgresPlacement.HowToCreate, e),
        PostgresException
        {
            SqlState: PostgresErrorCodes.DataCorrupted or PostgresErrorCodes.IndexCorrupted,
        }
        or FormatException => Explain(
            StoreFault.Corrupt,
            "is damaged. Start the node on an empty database, and it fetches the entries from its "
            + "peers", e),
        NpgsqlException or SocketException or TimeoutException =>
            Explain(StoreFault.Io, Unusable, e),
        _ => e,
    };

    /// <summary>Returns the process of the server that runs a connection's next statement.
    /// </summary>
    protected static int BackendOf(NpgsqlConnection connection)
    {
        using var command = new NpgsqlCommand("SELECT pg_backend_pid()", connection);
        return (int)command.ExecuteScalar()!;
    }

    protected virtual NpgsqlConnection CreateConnection(string settings) => new(settings);

    /// <summary>Sessions keep their connections: a pool would keep the writer's lock.</summary>
    private static NpgsqlConnectionStringBuilder Unpooled(string connectionString)
    {
        const string Multiplexing = "Multiplexing";
        var settings = PostgresConnectionString.Parse(connectionString);
        (settings.Pooling, settings.Enlist) = (false, false);
        settings.MaxAutoPrepare = 100;
#pragma warning disable CA1853 // This Remove throws for a keyword that its version does not know.
        if (settings.ContainsKey(Multiplexing))
#pragma warning restore CA1853
        {
            settings.Remove(Multiplexing);
        }

        return settings;
    }

    /// <summary>What fails here is a setting or the network, and never damaged data.</summary>
    protected NpgsqlConnection Open()
    {
        NpgsqlConnection? connection = null;
        try
        {
            connection = CreateConnection(_settings.ConnectionString);
            connection.Open();
            return connection;
        }
        catch (NpgsqlException)
        {
            connection?.Dispose();
            throw;
        }
        catch (Exception e)
        {
            connection?.Dispose();
            throw Explain(
                StoreFault.Io,
                e is FormatException
                    ? "cannot be used. Check the connection string, and that each line of the "
                        + "password file is host:port:database:user:password"
                    : Unusable,
                e);
        }
    }

    protected StoreException Explain(StoreFault fault, string advice, Exception e) =>
        new(fault, $"The database '{Name}' {advice} ({e.Message.Split('\n')[0]}).", inner: e);
}
