using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>Opens the driver's connections from a connection string. Thread-safe.</summary>
internal class PostgresConnector(string connectionString)
{
    /// <summary>
    /// The longest attempt to connect. One that a failed server has left hanging would otherwise
    /// keep the node from reaching its successor.
    /// </summary>
    public const int TimeoutSecondsMax = 30;

    private readonly NpgsqlConnectionStringBuilder _settings = Unpool(connectionString);

    /// <summary>Where the database is. It contains no secret.</summary>
    public string Name => NameOf(_settings);

    public static string NameOf(NpgsqlConnectionStringBuilder settings) =>
        $"{settings.Host}:{settings.Port}/{settings.Database ?? settings.Username}";

    /// <summary>Parses a setting, and adds what lets its connections follow a failover.</summary>
    public static NpgsqlConnectionStringBuilder ParseForWriting(string connectionString)
    {
        var settings = PostgresConnectionString.Parse(connectionString);
        if (settings.Timeout is 0 or > TimeoutSecondsMax)
        {
            settings.Timeout = TimeoutSecondsMax;
        }

        // The node can use no other host, whichever the application prefers for itself.
        if (settings.Host?.Contains(',', StringComparison.Ordinal) == true)
        {
            settings.TargetSessionAttributes = "read-write";
        }

        return settings;
    }

    /// <summary>Each attempt resolves the server's name again.</summary>
    /// <param name="timeoutSeconds">Replaces the timeout of the connection string.</param>
    public NpgsqlConnection Open(int? timeoutSeconds = null)
    {
        using var untraced = UntracedScope.Enter();
        var settings = new NpgsqlConnectionStringBuilder(_settings.ConnectionString)
        {
            Timeout = timeoutSeconds ?? _settings.Timeout,
        };
        try
        {
            return OpenWith(settings);
        }
        catch (Exception e) when (e is not (NpgsqlException or StoreException))
        {
            // What fails here is a setting or the network, and never damaged data.
            throw PostgresErrors.ClassifyOpening(e).ToException(Name, e);
        }
    }

    /// <summary>Closes a connection so that its locks and settings end too.</summary>
    /// <param name="connection">A connection from <see cref="Open"/>.</param>
    /// <param name="hasFailed">Whether its server could no longer serve it.</param>
    public virtual void End(NpgsqlConnection connection, bool hasFailed) => connection.Dispose();

    protected static NpgsqlConnection OpenOrDispose(NpgsqlConnection connection)
    {
        try
        {
            connection.Open();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    protected virtual NpgsqlConnection OpenWith(NpgsqlConnectionStringBuilder settings) =>
        OpenOrDispose(new(settings.ConnectionString));

    /// <summary>Sessions keep their connections: a pool would keep the writer's lock.</summary>
    private static NpgsqlConnectionStringBuilder Unpool(string connectionString)
    {
        const string Multiplexing = "Multiplexing";
        var settings = ParseForWriting(connectionString);
        (settings.Pooling, settings.Enlist) = (false, false);
        settings.MaxAutoPrepare = 100;

        // Npgsql would skip a host for 10 seconds after one session has failed or was read-only.
        settings.HostRecheckSeconds = 0;
#pragma warning disable CA1853 // This Remove throws for a keyword that its version does not know.
        if (settings.ContainsKey(Multiplexing))
#pragma warning restore CA1853
        {
            settings.Remove(Multiplexing);
        }

        return settings;
    }
}
