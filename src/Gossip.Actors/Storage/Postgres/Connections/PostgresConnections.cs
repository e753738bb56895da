using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// All connections of a node to its database. It keeps them on one server that accepts writes, and
/// abandons them when that server cannot serve. Each session then opens a new one. Thread-safe.
/// </summary>
internal sealed class PostgresConnections(PostgresConnector connector, ILogger? logger = null)
{
    /// <summary>What the manual asks an administrator to allow for each node.</summary>
    public const int CountMax = 8;

    /// <summary>The oldest release of PostgreSQL that has all settings of the node.</summary>
    private const int VersionMin = 12;

    private const string Standby = "standby";
    private const string ReadOnly = "read-only";

    /// <summary>Returns why the server cannot be used, or else what identifies its run.</summary>
    private const string DescribeServer = $"""
        SELECT CASE WHEN pg_is_in_recovery() THEN '{Standby}'
            WHEN current_setting('transaction_read_only') = 'on' THEN '{ReadOnly}'
            ELSE extract(epoch FROM pg_postmaster_start_time())::text END
        """;

    private readonly Lock _gate = new();
    private readonly List<PostgresConnection> _open = [];

    /// <summary>The tokens of sessions that the server may not know to be closed.</summary>
    private readonly HashSet<long> _orphans = [];

    private PostgresSilenceWatch? _watch;
    private volatile string? _fault;
    private volatile bool _isChecked;
    private long _interrupted;

    public PostgresConnector Connector => connector;

    /// <summary>
    /// False where a pooler in transaction mode is allowed. Such connections cannot be found on the
    /// server, so only their command timeout ends a call.
    /// </summary>
    public bool HaveOwnSessions { get; init; } = true;

    /// <summary>Whether a role that cannot write is accepted. A standby never is.</summary>
    public bool MayBeReadOnly { get; init; }

    /// <summary>Why the server was left or cannot be reached, until it answers again.</summary>
    public string? Fault => _fault;

    /// <summary>The time since a connection last failed, or could not be opened.</summary>
    public TimeSpan? SinceInterruption => Volatile.Read(ref _interrupted) is var then and not 0
        ? RealTime.Clock.GetElapsedTime(then)
        : null;

    /// <summary>Opens a connection to a server that accepts writes.</summary>
    /// <param name="setup">Statements that configure the session.</param>
    /// <exception cref="NpgsqlException">The server cannot be reached, or refuses.</exception>
    /// <exception cref="StoreException">The server or a setting cannot be used.</exception>
    public PostgresConnection Open(string setup)
    {
        var connection = OpenUnconfigured();
        try
        {
            ThrowIfUnsuitable(connection);
            var mark = connection.Token is { } token
                ? string.Create(
                    CultureInfo.InvariantCulture, $"SELECT pg_advisory_lock_shared({token});")
                : "";
            Accept(connection, (string)connection.Scalar($"{DescribeServer}; {mark} {setup}")!);
            EndOrphans(connection);
            return connection;
        }
        catch
        {
            Close(connection, leavesOrphan: false);
            throw;
        }
    }

    /// <summary>Lists the connections that are open and not abandoned.</summary>
    public PostgresConnection[] List()
    {
        lock (_gate)
        {
            return [.. _open.Where(connection => !connection.IsAbandoned)];
        }
    }

    /// <summary>
    /// Abandons the connections that have had no answer since a timestamp. The others have shown
    /// that they work, and new ones might be refused.
    /// </summary>
    /// <param name="reason">Continues the word "because".</param>
    /// <param name="silentSince">The timestamp.</param>
    /// <param name="working">The tokens of sessions that the server is known to be serving.</param>
    public void Leave(string reason, long silentSince, params long[] working)
    {
        _fault = $"The node is reconnecting to the database '{connector.Name}', because {reason}.";
        (logger ?? NullLogger.Instance).ServerLeft(connector.Name, reason);
        var silent = List().Where(connection => connection.Answered <= silentSince
            && !working.Any(token => token == connection.Token));
        foreach (var connection in silent)
        {
            connection.Abandon(reason);
        }
    }

    public void NoteAnswer()
    {
        if (_fault is not null)
        {
            _fault = null;
        }
    }

    /// <summary>
    /// After a shutdown or a lost connection, only that connection is replaced. If the new one
    /// leads to a restarted or another server, the others follow it.
    /// </summary>
    public void NoteFailure(PostgresConnection connection, NpgsqlException failure, long began)
    {
        if (connection.IsAbandoned)
        {
            return;
        }

        if (failure is PostgresException { SqlState: PostgresErrorCodes.ReadOnlySqlTransaction })
        {
            Leave("its server no longer accepts writes", RealTime.Clock.GetTimestamp());
        }
        else if (failure.InnerException is TimeoutException)
        {
            // A connection that is still open has answered the request to cancel the statement.
            if (!connection.IsUsable)
            {
                Leave("its server did not answer within the command timeout", began);
            }
        }
        else if (PostgresErrors.Classify(failure).Reaction == PostgresReaction.Reconnect)
        {
            connection.Abandon("it had failed");
        }
    }

    public void Close(PostgresConnection connection) =>
        Close(connection, leavesOrphan: !connection.IsUsable);

#pragma warning disable RS0030 // Tokens must differ even between processes with the same seed.
    private static long DrawToken() => Random.Shared.NextInt64();
#pragma warning restore RS0030

    private void NoteInterruption() =>
        Volatile.Write(ref _interrupted, RealTime.Clock.GetTimestamp());

    private NpgsqlConnection OpenDriver()
    {
        try
        {
            return connector.Open();
        }
        catch (Exception e) when (e is not PostgresException)
        {
            // A server that refuses a new connection, as a full one does, serves the open ones.
            NoteInterruption();
            _fault = e is StoreException
                ? e.Message
                : PostgresErrors.Classify(e).ToException(connector.Name, e).Message;
            throw;
        }
    }

    private PostgresConnection OpenUnconfigured()
    {
        var connection =
            new PostgresConnection(this, OpenDriver(), HaveOwnSessions ? DrawToken() : null);
        lock (_gate)
        {
            _open.Add(connection);
            _watch ??= HaveOwnSessions ? new(this) : null;
        }

        return connection;
    }

    /// <summary>Runs before the first setting, which a pooler could pass to other clients.
    /// </summary>
    private void ThrowIfUnsuitable(PostgresConnection connection)
    {
        if (_isChecked || !HaveOwnSessions)
        {
            return;
        }

        var version = connection.Driver.PostgreSqlVersion.Major;
        var refusal = version < VersionMin
            ? $"runs on PostgreSQL {version}. Upgrade it to PostgreSQL {VersionMin} or later"
            : PostgresPooler.SharesSessions(connection, OpenUnconfigured) ? PostgresPooler.Refusal
            : null;
        if (refusal is not null)
        {
            throw new StoreException(StoreFault.Io, $"The database '{connector.Name}' {refusal}.")
            {
                IsPermanent = true,
            };
        }

        _isChecked = true;
    }

    private void Close(PostgresConnection connection, bool leavesOrphan)
    {
        lock (_gate)
        {
            if (!_open.Remove(connection))
            {
                return;
            }

            if (leavesOrphan && connection.Token is { } token)
            {
                _orphans.Add(token);
            }

            if (_open.Count == 0)
            {
                _watch?.Dispose();
                _watch = null;
            }
        }

        if (!connection.IsUsable)
        {
            NoteInterruption();
        }

        connector.End(connection.Driver, hasFailed: connection.IsAbandoned);
    }

    /// <summary>A standby would grant locks, and answer reads with the past.</summary>
    private void Accept(PostgresConnection connection, string server)
    {
        if (server == Standby || (server == ReadOnly && !MayBeReadOnly))
        {
            connection.Abandon("its server does not accept writes");
            var state = server == Standby ? "is a standby" : "does not accept writes";
            throw new StoreException(
                StoreFault.ReadOnly,
                $"The database '{connector.Name}' {state}. {PostgresErrors.HowToFindPrimary}.")
            {
                IsTransient = true,
            };
        }

        // A connection whose server is not known yet is still being opened, and will get here too.
        connection.Server = server;
        foreach (var other in List().Where(other => other.Server is { } its && its != server))
        {
            other.Abandon("the database is now on another server");
        }
    }

    /// <summary>
    /// Behind a proxy that has gone silent, a session would keep its locks indefinitely.
    /// </summary>
    private void EndOrphans(PostgresConnection connection)
    {
        long[] tokens;
        lock (_gate)
        {
            tokens = [.. _orphans];
        }

        if (tokens.Length == 0)
        {
            return;
        }

        connection.Scalar(PostgresSessions.Terminate(
            $"SELECT pid FROM ({PostgresSessions.Locks}) AS locks "
            + $"WHERE key IN ({string.Join(", ", tokens)})"));
        lock (_gate)
        {
            _orphans.ExceptWith(tokens);
        }
    }
}
