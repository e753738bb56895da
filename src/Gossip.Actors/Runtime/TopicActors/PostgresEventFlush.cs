using Npgsql;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Makes an event of a topic actor durable where PostgreSQL has <c>synchronous_commit = off</c>.
/// The journal plugin has no way to run a statement on its own connections, and poolers such as
/// PgBouncer refuse the setting as a start-up parameter.
/// </summary>
internal static class PostgresEventFlush
{
    /// <summary>
    /// Locking the row writes to the server's log, so this synchronous commit flushes the log,
    /// including the earlier commit of the event. No row means that a crash has lost the event.
    /// </summary>
    private static string Flush(string? schema) =>
        "SELECT set_config('synchronous_commit', 'on', true) "
        + $"FROM {(schema is null ? "" : $"{schema}.")}journal "
        + "WHERE persistence_id = $1 AND sequence_number = $2 FOR UPDATE";

    /// <exception cref="NpgsqlException">The event may not be durable.</exception>
    public static async Task RunAsync(
        string database, string? schema, string persistenceId, long sequenceNr,
        CancellationToken stop)
    {
        using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync(stop).ConfigureAwait(false);
        using var show = new NpgsqlCommand("SHOW synchronous_commit", connection);
        if (await show.ExecuteScalarAsync(stop).ConfigureAwait(false) is not "off")
        {
            return;
        }

        using var transaction = await connection.BeginTransactionAsync(stop).ConfigureAwait(false);
        using var flush = new NpgsqlCommand(Flush(schema), connection, transaction);
        flush.Parameters.Add(new NpgsqlParameter { Value = persistenceId });
        flush.Parameters.Add(new NpgsqlParameter { Value = sequenceNr });
        if (await flush.ExecuteScalarAsync(stop).ConfigureAwait(false) is null)
        {
            throw new NpgsqlException("The database lost the event in a crash or a failover.");
        }

        await transaction.CommitAsync(stop).ConfigureAwait(false);
    }
}
