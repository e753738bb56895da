using Microsoft.Win32.SafeHandles;
using SQLitePCL;

namespace Gossip.NodeSimulation;

/// <summary>The files of a process, which the operating system closes when it ends.</summary>
internal sealed class OpenFiles
{
    private readonly List<SafeFileHandle> _files = [];
    private readonly List<sqlite3> _databases = [];
    private readonly List<sqlite3_stmt> _statements = [];

    public void Add(SafeFileHandle file) => _files.Add(file);

    public void Add(sqlite3 database) => _databases.Add(database);

    public void Add(sqlite3_stmt statement) => _statements.Add(statement);

    /// <summary>
    /// Releases all locks, and leaves the files as a killed process does: buffers are lost, open
    /// transactions do not count, and the write-ahead log stays.
    /// </summary>
    public void CloseWithoutWriting()
    {
        foreach (var database in _databases.Where(database => !database.IsClosed))
        {
            raw.sqlite3_db_config(database, raw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, out _);

            // Closing rolls an open transaction back, of which the driver must not be told.
            raw.sqlite3_rollback_hook(database, null, null);
        }

        _statements.ForEach(statement => statement.Dispose());
        _databases.ForEach(database => database.Dispose());
        _files.ForEach(file => file.Dispose());
    }
}
