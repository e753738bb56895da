using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Lets the relay get SQLite's write lock from busy callers. The lock has no queue, and
/// Microsoft.Data.Sqlite tries it only every 150 ms, while a caller that has just committed takes
/// it again at once. With a busy timeout, SQLite itself tries after 1, 2, 5, 10 ms and so on.
/// </summary>
internal static class SqliteWriteLock
{
    /// <summary>
    /// SQLite's own pauses grow long after this time. The driver then pauses once and starts over,
    /// until the timeout of the command.
    /// </summary>
    private const int BusyMilliseconds = 128;

    public static async Task<T> RunEagerlyAsync<T>(DbContext db, Func<Task<T>> work)
    {
        if (!Providers.HasOneWriter(db))
        {
            return await work().ConfigureAwait(false);
        }

        await db.Database.OpenConnectionAsync().ConfigureAwait(false);
        try
        {
            var connection = db.Database.GetDbConnection();
            var hasOwnTimeout = Run(connection, "PRAGMA busy_timeout") is not 0L;
            return await (hasOwnTimeout ? work() : RunWithTimeoutAsync(connection, work))
                .ConfigureAwait(false);
        }
        finally
        {
            await db.Database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Without a write-ahead log, a reader makes a commit fail. The driver cannot retry that for a
    /// statement with <c>RETURNING</c>, which EF Core uses: dotnet/efcore#31053.
    /// </summary>
    public static async Task<bool> LacksWriteAheadLogAsync(DbContext db)
    {
        if (!Providers.HasOneWriter(db))
        {
            return false;
        }

        await db.Database.OpenConnectionAsync().ConfigureAwait(false);
        try
        {
            // A database in memory cannot have such a log.
            var mode = Run(db.Database.GetDbConnection(), "PRAGMA journal_mode");
            return mode is not ("wal" or "memory");
        }
        finally
        {
            await db.Database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }

    private static async Task<T> RunWithTimeoutAsync<T>(DbConnection connection, Func<Task<T>> work)
    {
        SetBusyTimeout(connection, BusyMilliseconds);
        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            // The application gets this connection from the pool.
            SetBusyTimeout(connection, 0);
        }
    }

    private static void SetBusyTimeout(DbConnection connection, int milliseconds) => Run(
        connection,
        string.Create(CultureInfo.InvariantCulture, $"PRAGMA busy_timeout={milliseconds}"));

    private static object? Run(DbConnection connection, string statement)
    {
        using var command = connection.CreateCommand();
        command.CommandText = statement;
        return command.ExecuteScalar();
    }
}
