using System.Diagnostics;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gossip.Actors.Storage.Sqlite;

/// <summary>A connection to a SQLite file, whose statements are each prepared once.</summary>
internal sealed class SqliteSession : SqlSession
{
    /// <summary>
    /// Wait for a lock. Only a foreign program can hold one so long, and a node must not stall.
    /// </summary>
    private const int BusySeconds = 1;

    private readonly SqliteConnection _connection;
    private readonly Dictionary<string, SqliteCommand> _queries = [];
    private readonly Dictionary<string, sqlite3_stmt> _changes = [];
    private bool _isPreviewing;

    private SqliteSession(SqliteConnection connection) =>
        (_connection, Files) = (connection, new(this, connection.DataSource));

    public override PayloadFiles Files { get; }

    /// <summary>Searches the index of each run of 8,192 rows, starting with the newest.</summary>
    public override string EntriesById =>
        "(WITH RECURSIVE runs(run) AS (SELECT max(number) >> 13 FROM entries UNION ALL "
        + "SELECT (SELECT number >> 13 FROM entries INDEXED BY entries_by_id "
        + "WHERE number >> 13 < run ORDER BY number >> 13 DESC LIMIT 1) "
        + "FROM runs WHERE run IS NOT NULL) SELECT run FROM runs) "
        + "CROSS JOIN entries INDEXED BY entries_by_id WHERE number >> 13 = run "
        + "AND substr(id, 1, 4) BETWEEN substr(?1, 1, 4) AND substr(?2, 1, 4) "
        + "AND id BETWEEN ?1 AND ?2";

    /// <summary>Name and version of the library, which came with this package.</summary>
    public static string Library
    {
        get
        {
            using var connection = new SqliteConnection();
            return $"SQLite {connection.ServerVersion}";
        }
    }

    /// <summary>
    /// Opens a connection whose commits are durable: WAL with synchronous=FULL survives loss of
    /// power. Commits change the same pages again and again, and a checkpoint at 16 MiB writes
    /// most of them once instead of four times. What is erased is overwritten with
    /// zeros. That works only if secure_delete is also on during inserts: see
    /// tests/Tools/upstream/sqlite-secure-delete-too-late.sh. Larger pages would speed up large
    /// batches, but every small commit would write more. Small caches save about 50 MB for each
    /// node.
    /// </summary>
    public static SqliteSession OpenWriter(string file) => Open(
        file,
        SqliteOpenMode.ReadWriteCreate,
        "PRAGMA page_size=4096; PRAGMA journal_mode=wal; PRAGMA synchronous=FULL; "
        + "PRAGMA cache_size=-4000; PRAGMA wal_autocheckpoint=4000; "
        + "PRAGMA journal_size_limit=67108864; PRAGMA secure_delete=1; "
        + SqliteTemporaryFiles.Pragma);

    public static SqliteSession OpenReader(string file) =>
        Open(file, SqliteOpenMode.ReadWrite, "PRAGMA query_only=1; PRAGMA cache_size=-4000;");

    /// <summary>
    /// Opens a file that may be damaged, and leaves it as it is: the last reader would else move
    /// the write-ahead log into it.
    /// </summary>
    public static SqliteSession OpenReadOnly(string file) =>
        Open(file, SqliteOpenMode.ReadOnly, "");

    /// <summary>LIKE ignores case here, so it would read the whole table.</summary>
    public override string KeyStartsWith(string prefix) => $"key GLOB '{prefix}*'";

    public override void MarkPartlyErased() =>
        Execute($"PRAGMA user_version={SqliteSchema.PartlyErasedVersion}");

    public override void Execute(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    /// <summary>Calls the library directly: a command of the driver costs more than an insert.
    /// </summary>
    public override int Change(string sql, params object?[] values)
    {
        var change = Prepare(sql);
        try
        {
            for (var i = 0; i < values.Length; i++)
            {
                Check(Bind(change, i + 1, values[i]));
            }

            Check(raw.sqlite3_step(change));
            return raw.sqlite3_changes(_connection.Handle);
        }
        finally
        {
            // Its result code only repeats that of the step.
            raw.sqlite3_reset(change);
        }
    }

    /// <summary>
    /// If a statement with several rows could fail halfway, SQLite would first copy each page that
    /// it changes.
    /// </summary>
    public override void InsertNew(string rows, object?[] values) =>
        Run($"INSERT OR IGNORE INTO {rows}", values);

    public override long RowId(string sql, params object?[] values)
    {
        Run(sql, values);
        return raw.sqlite3_last_insert_rowid(_connection.Handle);
    }

    public override IEnumerable<SqliteDataReader> Rows(string sql, params object?[] values)
    {
        using var reader = Bind(sql, values).ExecuteReader();
        while (reader.Read())
        {
            yield return reader;
        }
    }

    public override void Begin(bool writes)
    {
        if (!_isPreviewing)
        {
            Run(writes ? "BEGIN IMMEDIATE" : "BEGIN");
        }
    }

    public override void Commit()
    {
        if (!_isPreviewing)
        {
            Files.Flush();
            Run("COMMIT");
            Files.Close();
        }
    }

    /// <summary>Does work, including its own transactions, and then rolls all of it back.</summary>
    public void Preview(Action work)
    {
        Begin(writes: true);
        _isPreviewing = true;
        try
        {
            work();
        }
        finally
        {
            _isPreviewing = false;
            Rollback();
        }
    }

    public override void Rollback()
    {
        Files.Abandon();
        Files.Close();
        if (raw.sqlite3_get_autocommit(_connection.Handle) == 0)
        {
            Run("ROLLBACK");
        }
    }

    /// <summary>
    /// Whether any reader, also in another process, may see a state before some commit: a
    /// checkpoint stops short of such a one.
    /// </summary>
    /// <param name="frames">
    /// Length of the write-ahead log after that commit. Null for the last commit; it is then set.
    /// </param>
    public bool HasReadersBefore(ref long? frames)
    {
        try
        {
            var (isBusy, written, moved) = Rows("PRAGMA wal_checkpoint(PASSIVE)")
                .Select(row => (row.GetBoolean(0), row.GetInt64(1), row.GetInt64(2))).Single();

            // A log that is shorter has begun anew, which no reader allows.
            return isBusy || (written >= (frames ??= written) && moved < frames);
        }
        catch (SqliteException e)
        {
            // A full disk gets room only if files are deleted; a read or a backup may miss them.
            return e.SqliteErrorCode != raw.SQLITE_FULL;
        }
    }

    public override void Dispose()
    {
        foreach (var change in _changes.Values)
        {
            change.Dispose();
        }

        foreach (var query in _queries.Values)
        {
            query.Dispose();
        }

        _connection.Dispose();
    }

    private static SqliteSession Open(string file, SqliteOpenMode mode, string pragmas)
    {
        var session = new SqliteSession(new(new SqliteConnectionStringBuilder
        {
            DataSource = file,
            Mode = mode,
            Pooling = false,
            DefaultTimeout = BusySeconds,
        }.ToString()));
        try
        {
            session._connection.Open();

            // Only macOS uses fullfsync. Without it, commits stay in the cache of the drive.
            session.Execute(
                $"PRAGMA busy_timeout={BusySeconds * 1000}; PRAGMA fullfsync=1; {pragmas}");
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private sqlite3_stmt Prepare(string sql)
    {
        if (!_changes.TryGetValue(sql, out var change))
        {
            Check(raw.sqlite3_prepare_v2(_connection.Handle, InDialect(sql), out change));
            _changes.Add(sql, change);
        }

        return change;
    }

    private static int Bind(sqlite3_stmt change, int index, object? value) => value switch
    {
        null => raw.sqlite3_bind_null(change, index),
        long number => raw.sqlite3_bind_int64(change, index, number),
        int number => raw.sqlite3_bind_int64(change, index, number),
        string text => raw.sqlite3_bind_text(change, index, text),
        byte[] blob => raw.sqlite3_bind_blob(change, index, blob),
        ReadOnlyMemory<byte> blob => raw.sqlite3_bind_blob(change, index, blob.Span),
        _ => throw new UnreachableException($"BUG! {value.GetType()} is not a column type."),
    };

    private static string InDialect(string sql) => sql
        .Replace("greatest(", "max(", StringComparison.Ordinal)
        .Replace("least(", "min(", StringComparison.Ordinal);

    private void Check(int code) => SqliteException.ThrowExceptionForRC(code, _connection.Handle);

    private SqliteCommand Bind(string sql, object?[] values)
    {
        if (!_queries.TryGetValue(sql, out var command))
        {
            command = _connection.CreateCommand();
            command.CommandText = InDialect(sql);
            for (var i = 1; i <= values.Length; i++)
            {
                command.Parameters.Add(new SqliteParameter { ParameterName = $"?{i}" });
            }

            _queries.Add(sql, command);
        }

        for (var i = 0; i < values.Length; i++)
        {
            command.Parameters[i].Value = values[i] ?? DBNull.Value;
        }

        return command;
    }
}
