using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>Copies a SQLite file as it is at one moment, while others write to it.</summary>
internal static class SqliteCopy
{
    /// <summary>Pages copied before progress is reported: 4 MiB.</summary>
    private const int PagesAtOnce = 1024;

    /// <param name="from">The file; its write-ahead log and payload files are read too.</param>
    /// <param name="to">A new or an empty file.</param>
    /// <param name="progress">Takes the share that is copied, 0 to 1.</param>
    /// <param name="stop">Ends it; what was copied is of no use then.</param>
    /// <exception cref="SqliteException">One of the files cannot be read or written.</exception>
    public static void Write(
        string from, string to, IProgress<double>? progress, CancellationToken stop)
    {
        // A connection that may write would move the write-ahead log of a killed node into the file
        // when it closes, and the node would then take its store for a restored one.
        using var source = Open(from, SqliteOpenMode.ReadOnly);

        // Holds one state of the file: writers go on in its log, and the copy need not start anew.
        using var hold = source.CreateCommand();
        hold.CommandText = "BEGIN; SELECT count(*) FROM sqlite_schema";
        hold.ExecuteNonQuery();
        CopyPages(source, to, progress, stop);
        using var copy = SqliteSession.OpenWriter(to);
        if (SqliteSchema.HasExtents(copy))
        {
            // The state that is held keeps its payload files too. The copy is of use only as a
            // whole, so it needs neither a journal nor a flush.
            copy.Execute("PRAGMA journal_mode=off; PRAGMA synchronous=OFF");
            if (new PayloadFiles(copy, from).Inline(stop) is > 0 and var lost)
            {
                throw new SqliteDatabase(from).Corrupt(
                    $"the messages of {lost} {(lost == 1 ? "entry" : "entries")} are missing");
            }
        }
    }

    private static void CopyPages(
        SqliteConnection source, string to, IProgress<double>? progress, CancellationToken stop)
    {
        using var target = Open(to, SqliteOpenMode.ReadWrite);
        using var backup = raw.sqlite3_backup_init(target.Handle, "main", source.Handle, "main");
        int code;
        while ((code = raw.sqlite3_backup_step(backup, PagesAtOnce)) == raw.SQLITE_OK)
        {
            stop.ThrowIfCancellationRequested();
            progress?.Report(
                1 - ((double)raw.sqlite3_backup_remaining(backup)
                    / raw.sqlite3_backup_pagecount(backup)));
        }

        if (code != raw.SQLITE_DONE)
        {
            SqliteException.ThrowExceptionForRC(code, target.Handle);
        }
    }

    private static SqliteConnection Open(string file, SqliteOpenMode mode)
    {
        var connection = new SqliteConnection(new SqliteConnectionStringBuilder
        {
            DataSource = file,
            Mode = mode,
            Pooling = false,
        }.ToString());
        connection.Open();
        return connection;
    }
}
