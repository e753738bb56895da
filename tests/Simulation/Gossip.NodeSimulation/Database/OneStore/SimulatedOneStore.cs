using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;
using Gossip.Actors.Storage.Sql;
using Gossip.Actors.Storage.Sqlite;
using Microsoft.Data.Sqlite;

namespace Gossip.NodeSimulation;

/// <summary>The tables that all seats of a simulated database share, in one SQLite file.</summary>
/// <param name="disk">The server's disk.</param>
/// <param name="findRun">Returns the number of the server's present run.</param>
internal sealed class SimulatedOneStore(Disk disk, Func<int> findRun)
{
    public Disk Disk => disk;

    public string File => Path.Combine(disk.Path, SqliteStore.FileName);

    public string Name => Path.GetFileName(disk.Path);

    public string RunMark => $"run {findRun()}";

    /// <summary>Reads the server's clock.</summary>
    public Func<long> ReadTime { get; init; } = EventLoop.Origin.ToUnixTimeMilliseconds;

    public bool HasTables => System.IO.File.Exists(File);

    public void CreateUnlessExists()
    {
        if (!HasTables)
        {
            Directory.CreateDirectory(disk.Path);
            using var session = SqliteSession.OpenWriter(File);
            session.Transact(() =>
            {
                session.Execute(SchemaTranslator.Definition);
                session.Run("UPDATE run SET mark = ?1", RunMark);
            });
        }
    }

    /// <summary>Opens the product's store for the seat of a writer.</summary>
    public SharedStore Open(OneStoreWriter writing, Func<SqlSession> openReader, TimeProvider time)
    {
        try
        {
            var tables = new Tables(this, openReader);
            return SharedStore.Open(tables, writing, $"seat {writing.Seat.Id} in {Name}", time);
        }
        catch (Exception e)
        {
            writing.Dispose();
            throw Map(e);
        }
    }

    /// <summary>A statement that SQLite rejects must not pass for an outage.</summary>
    public Exception Map(Exception e) => e switch
    {
        ConnectionLostException => new StoreException(StoreFault.Io, e.Message, inner: e),
        SqliteException => new InvariantException(e.ToString()),
        _ => e,
    };

    private sealed class Tables(SimulatedOneStore store, Func<SqlSession> openReader) : ISqlDatabase
    {
        public string Name => store.Name;

        public int ReadersMax => 3;

        public bool TryRecover(SqlSession writer) => true;

        public SqlSession OpenReader() => openReader();

        public Exception Map(Exception e) => store.Map(e);

        public bool IsOfOneBatch(Exception e) => e is InvariantException
            or SqliteException or StoreException { Fault: StoreFault.Superseded };

        public bool IsKnownRollback(Exception e) => e is not ConnectionLostException;
    }
}
