using System.Globalization;
using Npgsql;

namespace Gossip.Actors.Storage;

/// <summary>
/// The connection through which an instance uses the list of seats. It holds an advisory lock with
/// the instance's id, which shows the others that the process is still there.
/// </summary>
internal sealed class SeatListSession(SharedDatabase database, long instance)
    : PostgresSession(database)
{
    /// <summary>How many connections it has opened.</summary>
    public int Connections { get; private set; }

    /// <summary>
    /// The lock is shared, because the server may not yet have noticed that an earlier connection
    /// of this instance has ended.
    /// </summary>
    protected override void OnConnected(NpgsqlConnection connection)
    {
        var sql = string.Create(
            CultureInfo.InvariantCulture,
            $"{PostgresWriterSession.Setup} {Database.WriterLock} "
            + $"SELECT pg_advisory_lock_shared({instance})");
        using var command = new NpgsqlCommand(sql, connection);
        PostgresDisconnect.Detect(connection, command.ExecuteNonQuery);
        Connections++;
    }
}
