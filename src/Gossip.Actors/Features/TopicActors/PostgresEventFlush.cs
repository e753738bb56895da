using Npgsql;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Makes an event of a topic actor durable where the journal's own commit does not prove that: with
/// <c>synchronous_commit = off</c>, and with synchronous standbys, for which a commit may have
/// stopped waiting. The journal plugin has no way to run a statement on its own connections, and
/// poolers such as PgBouncer refuse settings as start-up parameters.
/// </summary>
internal static class PostgresEventFlush
{
    private const string IsNeeded = "SELECT current_setting('synchronous_commit') = 'off' "
        + "OR current_setting('synchronous_standby_names') <> ''";

    private const string CommitSynchronously = "SET LOCAL client_min_messages = warning; "
        + "SELECT set_config('synchronous_commit', 'on', true) "
        + "WHERE current_setting('synchronous_commit') = 'off'";

    /// <summary>
    /// Locking the row writes to the server's log, so a synchronous commit flushes and replicates
    /// the log, including the earlier commit of the event.
    /// </summary>
    private static string LockRow(string? schema) =>
        $"SELECT 1 FROM {(schema is null ? "" : $"{schema}.")}journal "
        + "WHERE persistence_id = $1 AND sequence_number = $2 FOR UPDATE";

    /// <summary>Returns false if the journal turns out not to contain the event.</summary>
    /// <exception cref="NpgsqlException">The event may not be durable.</exception>
    /// <exception cref="StoreException">No synchronous standby has confirmed the event.</exception>
    public static async Task<bool> TryRunAsync(
        string database, string? schema, string persistenceId, long sequenceNr,
        CancellationToken stop)
    {
        var standbyWait = new PostgresStandbyWait();
        using var connection = new NpgsqlConnection(database);
        connection.Notice += standbyWait.OnNotice;
        await connection.OpenAsync(stop).ConfigureAwait(false);
        using var isNeeded = new NpgsqlCommand(IsNeeded, connection);
        if (await isNeeded.ExecuteScalarAsync(stop).ConfigureAwait(false) is false)
        {
            return true;
        }

        using var transaction = await connection.BeginTransactionAsync(stop).ConfigureAwait(false);
        using var settings = new NpgsqlCommand(CommitSynchronously, connection, transaction);
        await settings.ExecuteNonQueryAsync(stop).ConfigureAwait(false);
        using var lockRow = new NpgsqlCommand(LockRow(schema), connection, transaction);
        lockRow.Parameters.Add(new NpgsqlParameter { Value = persistenceId });
        lockRow.Parameters.Add(new NpgsqlParameter { Value = sequenceNr });
        var row = await lockRow.ExecuteScalarAsync(stop).ConfigureAwait(false);
        await transaction.CommitAsync(stop).ConfigureAwait(false);
        standbyWait.ThrowIfCanceled();
        return row is not null;
    }
}
