using Microsoft.Win32.SafeHandles;

namespace Gossip.Actors.Storage.Sqlite;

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
    /// <summary>Files that one transaction writes: each costs up to three flushes.</summary>
    private const int WrittenMax = 8;

    /// <summary>
    /// A file is full at this size, or at an eighth of its log if that is more. Only deleting a
    /// file frees its space on every system, and a large log should not need many files.
    /// </summary>
    private const long FullBytesMin = 4 * 1024 * 1024;
    private const int FilesPerLog = 8;

    /// <summary>Bytes of the list of a row of entries, and whether they are in a file.</summary>
    private const string ListBytes = "size - length(header) - length(signature)";
    private const string IsInFile = $"length(payloads) = 0 AND {ListBytes} > 0";

    private const string OfFile = "FROM extents e WHERE log = ?1 AND segment = ?2";

    /// <summary>Leaves out rows that damage has made absurd.</summary>
    private static readonly string IsSound = "e.start BETWEEN 0 AND 1 << 32 "
        + $"AND e.length BETWEEN 1 AND {ProtocolLimits.EntryBytesMax}";

    private readonly PayloadFolder _folder = new(session, database);

    private readonly DirectWriter _blocks = new();

    /// <summary>The files that the transaction writes.</summary>
    private readonly Dictionary<SegmentFile, SafeFileHandle> _written = [];

    /// <summary>The files that may hold bytes which no entry refers to.</summary>
    private readonly HashSet<SegmentFile> _reclaimable = [];

    /// <summary>Whether a reader may still see such an entry.</summary>
    private bool _mayBeRead;

    /// <summary>Length of the write-ahead log when that was first asked.</summary>
    private long? _releasedAt;

    private FileWatch? _watch;

    public string? Fault { get; private set; }

    /// <summary>Size from which a list is worth the flush of a second file.</summary>
    public int BytesMin { get; set; } = 128 * 1024;

    /// <summary>Finds what the last process left to reclaim, and watches the files.</summary>
    /// <exception cref="StoreException">The files are not those of this database.</exception>
    public void Recover(FileWatch watch)
    {
        _folder.Enter();
        _watch = watch;
        var files = SegmentFile.AllIn(_folder.Path).ToList();
        files.ForEach(file => watch.Add(file.Path));
        watch.Add(_folder.EpochPath);
        Release(files);
    }

    public bool TryAdd(long log, long seq, ReadOnlySpan<byte> payloadList)
    {
        if (payloadList.Length < BytesMin || _written.Count == WrittenMax)
        {
            return false;
        }

        var file = ChooseFile(log, seq);
        var end = EndOf(file);
        if (file.Length != end)
        {
            // It is damaged, or its end is not reclaimed yet. Nothing is ever written over.
            return false;
        }

        session.Run(
            "INSERT INTO extents(log, segment, start, length, seq) VALUES(?1, ?2, ?3, ?4, ?5)",
            log, file.Segment, end, payloadList.Length, seq);
        Append(file, end, payloadList);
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
        .Select(row => new SegmentFile(_folder.Path, row.GetInt64(0), row.GetInt64(1))
            .Read(row.GetInt64(2), row.GetInt32(3)))
        .FirstOrDefault([]);

    public void Erase(long log, long seq) =>
        Release("UPDATE extents SET seq = NULL WHERE log = ?1 AND seq = ?2", log, seq);

    public void Trim(long log, long floor)
    {
        // A file that keeps later lists cannot be cut, so the deleted ones are overwritten.
        Release(
            "UPDATE extents SET seq = NULL WHERE log = ?1 AND seq < ?2 "
            + "AND segment IN (SELECT segment FROM extents WHERE log = ?1 AND seq >= ?2 "
            + "ORDER BY seq LIMIT 1024)",
            log, floor);
        Release("DELETE FROM extents WHERE log = ?1 AND seq < ?2", log, floor);
    }

    public bool Reclaim()
    {
        _mayBeRead = _mayBeRead && session.HasReadersBefore(ref _releasedAt);
        if (!_mayBeRead && _reclaimable.Count > 0)
        {
            _reclaimable.RemoveWhere(TryReclaim);
            Fault = _reclaimable.Count > 0 ? Fault : null;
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
            .Rows($"SELECT number FROM entries WHERE {IsInFile}")
            .Select(row => row.GetInt64(0)).ToList())
        {
            stop.ThrowIfCancellationRequested();
            var list = Read(entry);
            lost += list is [] ? 1 : 0;
            session.Run("UPDATE entries SET payloads = ?2 WHERE number = ?1", entry, list);
        }

        session.Run("DELETE FROM extents");
        _folder.Leave();
        return lost;
    }

    /// <summary>Continues the file of the list before this one, unless that is full.</summary>
    private SegmentFile ChooseFile(long log, long seq)
    {
        var number = Segment.NumberOf(seq);
        var before = session.Scalar(
            "SELECT segment FROM extents WHERE log = ?1 AND seq < ?2 ORDER BY seq DESC LIMIT 1",
            log, seq) as long?;
        var file = new SegmentFile(
            _folder.Path, log, before % SegmentFile.PartStep == number ? before!.Value : number);
        var logBytes = session.Scalar("SELECT bytes FROM logs WHERE number = ?1", log) as long?;
        while (EndOf(file) >= Math.Max(FullBytesMin, (logBytes ?? 0) / FilesPerLog))
        {
            file = file with { Segment = file.Segment + SegmentFile.PartStep };
        }

        return file;
    }

    private void Append(SegmentFile file, long end, ReadOnlySpan<byte> bytes)
    {
        if (end == 0)
        {
            _folder.Create();
            file.Create();
            _watch?.Add(file.Path);
            _watch?.Add(_folder.EpochPath);
        }

        if (!_written.TryGetValue(file, out var handle))
        {
            _written.Add(file, handle = file.Open(FileAccess.Write));
        }

        _blocks.Write(handle, bytes, end);
    }

    private void Release(string change, long log, long seq) => Release(session
        .Rows($"{change} RETURNING segment", log, seq)
        .Select(row => new SegmentFile(_folder.Path, log, row.GetInt64(0))));

    private void Release(IEnumerable<SegmentFile> files)
    {
        foreach (var file in files)
        {
            _reclaimable.Add(file);
            (_mayBeRead, _releasedAt) = (true, null);
        }
    }

    private bool TryReclaim(SegmentFile file)
    {
        try
        {
            Reclaim(file);
            return true;
        }
#pragma warning disable CA1031 // Reported; the writer must go on with other files, and commits.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Fault = $"Deleted messages cannot be removed from '{file.Path}': {e.Message}";
            return false;
        }
    }

    private void Reclaim(SegmentFile file)
    {
        var erased = session
            .Rows(
                $"SELECT start, length {OfFile} AND seq IS NULL AND {IsSound}",
                file.Log, file.Segment)
            .Select(row => (row.GetInt64(0), row.GetInt32(1))).ToList();
        if ((erased.Count > 0 || file.Length > EndOf(file)) && !IsIndexed(file))
        {
            throw new IOException(
                "its index is damaged. Stop the node and run 'gossip store repair'.");
        }

        file.Wipe(erased);
        session.Run(
            "DELETE FROM extents WHERE log = ?1 AND segment = ?2 AND seq IS NULL",
            file.Log, file.Segment);
        var end = EndOf(file);
        if (end == 0)
        {
            _watch?.Remove(file.Path);
        }

        file.Truncate(end);
    }

    /// <summary>Whether each list has its extent, and none overlap: else none is trusted.</summary>
    private bool IsIndexed(SegmentFile file) => session.Scalar(
        "SELECT 1 FROM entries WHERE log = ?1 AND seq BETWEEN ?3 * 1024 AND ?3 * 1024 + 1023 "
        + $"AND {IsInFile} AND NOT EXISTS(SELECT 1 FROM extents e WHERE (log, seq, length) = "
        + $"(?1, entries.seq, {ListBytes}) AND segment % ?4 = ?3 AND {IsSound}) "
        + "UNION ALL SELECT 1 FROM (SELECT start, lag(start + length) OVER (ORDER BY start) taken "
        + $"{OfFile}) WHERE start < taken",
        file.Log, file.Segment, file.Segment % SegmentFile.PartStep, SegmentFile.PartStep) is null;

    private long EndOf(SegmentFile file) => DirectWriter.Padded(session.Scalar(
        $"SELECT start + length {OfFile} AND {IsSound} ORDER BY start DESC LIMIT 1",
        file.Log, file.Segment) as long? ?? 0);
}
