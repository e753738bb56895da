using Gossip.Actors.Protocol;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Storage;

/// <summary>
/// Keeps large payload lists in <see cref="SegmentFile"/>s, where they are written once: SQLite
/// writes each byte to its log and again to its file, a page at a time.
/// </summary>
/// <remarks>
/// The table <c>extents</c> alone says what counts. Bytes are flushed before the commit that names
/// them, and removed after the commit that forgets them, when no reader sees an older state. So a
/// crash leaves too many bytes at worst, which the next opening removes.
/// </remarks>
internal sealed class PayloadFiles(SqliteSession session, string database) : IPayloadFiles
{
    private const string OfFile = "FROM extents e WHERE log = ?1 AND segment = ?2";

    /// <summary>Leaves out rows that damage has made absurd.</summary>
    private static readonly string IsSound = "e.start BETWEEN 0 AND 1 << 32 "
        + $"AND e.length BETWEEN 1 AND {ProtocolLimits.EntryBytesMax}";

    private readonly string _folder = SegmentFile.FolderOf(database);

    /// <summary>The files that the transaction writes.</summary>
    private readonly Dictionary<SegmentFile, SafeFileHandle> _written = [];

    /// <summary>The files that may hold bytes which no entry refers to.</summary>
    private readonly HashSet<SegmentFile> _reclaimable = [];

    /// <summary>Size from which a list is worth the flush of a second file.</summary>
    public int BytesMin { get; set; } = 128 * 1024;

    /// <summary>Finds what the last process left to reclaim.</summary>
    public void Recover() => _reclaimable.UnionWith(SegmentFile.AllIn(_folder));

    public bool TryAdd(long log, long seq, ReadOnlySpan<byte> payloadList)
    {
        if (payloadList.Length < BytesMin)
        {
            return false;
        }

        var file = new SegmentFile(_folder, log, Segment.NumberOf(seq));
        var end = EndOf(file);
        if (file.Length != end)
        {
            // It is damaged, or its end is not reclaimed yet. Nothing is ever written over.
            return false;
        }

        session.Run(
            "INSERT INTO extents(log, segment, start, length, seq) VALUES(?1, ?2, ?3, ?4, ?5)",
            log, file.Segment, Append(file, end, payloadList), payloadList.Length, seq);
        return true;
    }

    /// <summary>Makes durable what the transaction wrote. Call it before the commit.</summary>
    public void Flush()
    {
        foreach (var (file, handle) in _written)
        {
            NativeFile.Flush(handle, file.Path);
        }
    }

    public void Abandon() => _reclaimable.UnionWith(_written.Keys);

    /// <summary>Closes the files of a transaction that has ended.</summary>
    public void Close()
    {
        foreach (var handle in _written.Values)
        {
            handle.Dispose();
        }

        _written.Clear();
    }

    public byte[] Read(long entry) => session
        .Rows(
            "SELECT log, segment, start, length FROM entries JOIN extents e USING(log, seq) "
            + $"WHERE number = ?1 AND {IsSound}",
            entry)
        .Select(row => new SegmentFile(_folder, row.GetInt64(0), row.GetInt64(1))
            .Read(row.GetInt64(2), row.GetInt32(3)))
        .FirstOrDefault([]);

    public void Erase(long log, long seq) =>
        Release("UPDATE extents SET seq = NULL WHERE log = ?1 AND seq = ?2", log, seq);

    public void Trim(long log, long floor) =>
        Release("DELETE FROM extents WHERE log = ?1 AND seq < ?2", log, floor);

    public bool Reclaim()
    {
        try
        {
            if (_reclaimable.Count > 0 && session.TryCheckpoint())
            {
                _reclaimable.RemoveWhere(TryReclaim);
            }
        }
        catch (SqliteException)
        {
            // What is wrong with the database is reported by the next commit.
        }

        return _reclaimable.Count == 0;
    }

    /// <summary>
    /// Moves all lists into the rows of the session's database, a copy that is to stand alone.
    /// Returns how many are lost.
    /// </summary>
    public int Inline(CancellationToken stop)
    {
        var lost = 0;
        foreach (var entry in session
            .Rows("SELECT number FROM extents CROSS JOIN entries USING(log, seq) "
                + "WHERE length(payloads) = 0")
            .Select(row => row.GetInt64(0)).ToList())
        {
            stop.ThrowIfCancellationRequested();
            var list = Read(entry);
            lost += list is [] ? 1 : 0;
            session.Run("UPDATE entries SET payloads = ?2 WHERE number = ?1", entry, list);
        }

        session.Run("DELETE FROM extents");
        return lost;
    }

    private long Append(SegmentFile file, long end, ReadOnlySpan<byte> bytes)
    {
        if (end == 0)
        {
            file.Create();
        }

        if (!_written.TryGetValue(file, out var handle))
        {
            _written.Add(file, handle = file.Open(FileAccess.Write));
        }

        return SegmentFile.Append(handle, end, bytes);
    }

    private void Release(string change, long log, long seq) => _reclaimable.UnionWith(session
        .Rows($"{change} RETURNING segment", log, seq)
        .Select(row => new SegmentFile(_folder, log, row.GetInt64(0))));

    private bool TryReclaim(SegmentFile file)
    {
        try
        {
            file.Wipe(session
                .Rows(
                    $"SELECT start, length {OfFile} AND seq IS NULL AND {IsSound}",
                    file.Log, file.Segment)
                .Select(row => (row.GetInt64(0), row.GetInt32(1))));
            session.Run(
                "DELETE FROM extents WHERE log = ?1 AND segment = ?2 AND seq IS NULL",
                file.Log, file.Segment);
            file.Truncate(EndOf(file));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private long EndOf(SegmentFile file) => session.Scalar(
        $"SELECT start + length {OfFile} AND {IsSound} ORDER BY start DESC LIMIT 1",
        file.Log, file.Segment) as long? ?? 0;
}
