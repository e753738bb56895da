using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>A SQLite file, and what its errors mean for the person who runs the node.</summary>
internal sealed class SqliteDatabase(string file) : ISqlDatabase
{
    public string Name => file;

    /// <summary>The files of the open store; null where no store is open.</summary>
    public FileWatch? Watch { get; init; }

    /// <summary>The same words, whichever of the store's files meets the full disk first.</summary>
    private string NoRoom => $"No room is left for '{file}'. Free space on its disk";

    /// <summary>
    /// After a failed fsync Linux shows pages that it will never write. They are all in the
    /// write-ahead log, so what was committed before is moved out, and the log begins anew.
    /// </summary>
    public bool TryRecover(SqlSession writer)
    {
        try
        {
            writer.Rollback();
            return writer.Scalar("PRAGMA wal_checkpoint(TRUNCATE)") is 0L;
        }
        catch (SqliteException)
        {
            return false;
        }
    }

    /// <summary>A connection to a replaced file would damage the writer's log.</summary>
    public SqlSession OpenReader() => Watch?.CheckOpenFiles() is { } fault
        ? throw new StoreException(StoreFault.Io, fault)
        : SqliteSession.OpenReader(file);

    /// <summary>
    /// Whether an error concerns one batch alone: it undid one statement and left the transaction
    /// open (too big, constraint, mismatch).
    /// </summary>
    public bool IsOfOneBatch(Exception e) => e is SqliteException sqlite
        ? sqlite.SqliteErrorCode
            is raw.SQLITE_TOOBIG or raw.SQLITE_CONSTRAINT or raw.SQLITE_MISMATCH
        : !IsOfPayloadFile(e);

    /// <summary>
    /// Whether an error proves that the commit wrote nothing that counts: the frame that ends a
    /// transaction is the last one written.
    /// </summary>
    public bool IsKnownRollback(Exception e) => IsOfPayloadFile(e) || e is SqliteException
    {
        SqliteErrorCode: raw.SQLITE_FULL or raw.SQLITE_BUSY or raw.SQLITE_READONLY,
    };

    public Exception Map(Exception e) => e switch
    {
        SqliteException { SqliteErrorCode: raw.SQLITE_CONSTRAINT } =>
            new InvariantException($"An entry or a position is stored twice ({e.Message})."),
        SqliteException sqlite => ToStoreException(sqlite),
        FormatException or InvalidCastException or OverflowException =>
            Corrupt($"a stored value cannot be read ({e.Message})", e),
        IOException and not StoreException when PrivateFile.IsDiskFull(e) =>
            new StoreException(StoreFault.Full, $"{NoRoom} ({e.Message}).", inner: e),
        _ when IsOfPayloadFile(e) => new StoreException(
            StoreFault.Io,
            $"The message files of '{file}' cannot be read or written: "
            + PrivateFile.Explain(e, "Check their permissions, the disk and the system log"),
            inner: e),
        _ => e,
    };

    public StoreException Corrupt(string what, Exception? inner = null) => new(
        StoreFault.Corrupt,
        $"'{file}' is damaged or is not a Gossip store: {what.TrimEnd('.')}. Stop the node and run "
        + "'gossip store repair'. If that also fails, restore a backup, or move the file away with "
        + "its -wal, -shm and -payloads, so that the node fetches the entries from its peers.",
        inner: inner);

    private static bool IsOfPayloadFile(Exception e) =>
        e is (IOException and not StoreException) or UnauthorizedAccessException;

    private StoreException ToStoreException(SqliteException e)
    {
        var (fault, text) = e.SqliteErrorCode switch
        {
            raw.SQLITE_BUSY or raw.SQLITE_LOCKED => (StoreFault.Locked,
                $"'{file}' is locked by another program, such as a database browser or a backup "
                + "tool. Close that program"),
            raw.SQLITE_FULL => (StoreFault.Full, NoRoom),
            raw.SQLITE_READONLY or raw.SQLITE_CANTOPEN or raw.SQLITE_PERM or raw.SQLITE_AUTH => (
                StoreFault.ReadOnly,
                $"'{file}' cannot be opened for writing. Check that its directory exists, the "
                + "owner and permissions of both, and that the disk is mounted for writing"),
            raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB => (StoreFault.Corrupt, null),
            _ => (StoreFault.Io,
                $"'{file}' cannot be read or written. Check the disk and the system log"),
        };
        return text is null
            ? Corrupt($"SQLite {e.SqliteExtendedErrorCode}, {e.Message}", e)
            : new(fault, $"{text} (SQLite {e.SqliteExtendedErrorCode}: {e.Message}).", inner: e);
    }
}
