using Npgsql;

namespace Gossip.Actors.Storage.Postgres;

/// <summary>
/// Detects that a commit stopped waiting for a synchronous standby. The server cannot undo the
/// commit at that point, so when Npgsql cancels it at its timeout, the server only sends a warning
/// and reports success. Source: PostgreSQL, src/backend/replication/syncrep.c.
/// </summary>
internal sealed class PostgresStandbyWait
{
    /// <summary>Makes the server send the warning, whatever the role's settings are.</summary>
    public const string EnableWarning = "SET client_min_messages = warning";

    public bool WasCanceled { get; private set; }

    /// <summary>Handles <see cref="NpgsqlConnection.Notice"/>.</summary>
    public void OnNotice(object sender, NpgsqlNoticeEventArgs e)
    {
        // The warning has no code of its own, and its text depends on the server's language.
        WasCanceled |= e.Notice is { InvariantSeverity: "WARNING", Routine: "SyncRepWaitForLSN" };
    }

    /// <summary>Throws if a wait was canceled since the last call.</summary>
    /// <exception cref="StoreException">The outcome of the commit is unknown.</exception>
    public void ThrowIfCanceled()
    {
        if (WasCanceled)
        {
            WasCanceled = false;
            throw new StoreException(
                StoreFault.Io,
                "No synchronous standby confirmed a commit in time, so a failover could lose it. "
                + "Check the standbys that synchronous_standby_names lists on the database server.",
                outcomeUnknown: true);
        }
    }
}
