using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Microsoft.Data.Sqlite;

namespace Gossip.NodeSimulation;

/// <summary>
/// Knows which disks have a message, and which messages have lost their last copy. Only this class
/// looks into stores. It searches them for markers, and so needs none of the product's formats.
/// </summary>
internal sealed class StoredCopies(World world)
{
    private static readonly Situation LastCopyDestroyed =
        new("disks: the last copy of a message was destroyed");

    /// <summary>For each destroyed message, when that happened and which others were left.
    /// </summary>
    private readonly Dictionary<string, (TimeSpan At, HashSet<string> Left)> _losses = [];

    /// <summary>Such a message may still return from the network or from another image.</summary>
    public bool WasDestroyed(string marker, TimeSpan since = default) =>
        _losses.TryGetValue(marker, out var loss) && loss.At >= since;

    /// <summary>
    /// Whether a stored value was on no disk anymore when a write that had replaced it was
    /// destroyed. A snapshot keeps only the winning write, so nothing can bring the value back.
    /// </summary>
    public bool WasLostWith(string successor, string marker, TimeSpan? storedAt) =>
        _losses.TryGetValue(successor, out var loss) && storedAt <= loss.At
        && !loss.Left.Contains(marker);

    /// <summary>Whether a disk has flushed a message. It may have deleted it since.</summary>
    public bool HasHeld(Disk disk, string marker) =>
        disk.Tables.Cache.HasFlushed(marker) || FindMarkers(disk).Contains(marker);

    /// <summary>
    /// Whether enough disks other than that of an instance have held a message. An emptied disk
    /// belongs to a new node, whose confirmation counts in addition to that of the former one.
    /// </summary>
    public bool HavePeersHeld(Instance instance, string marker, int count)
    {
        // The quick answer misses a marker that spans two pages, or that came with an image.
        var others = world.Disks.Where(disk => disk != instance.Store.Disk)
            .Select(disk => disk.Tables).ToList();
        return others.Sum(disk => disk.Cache.CountHolders(marker)) >= count
            || others.Sum(disk => Math.Max(
                disk.Cache.CountHolders(marker), HasHeld(disk, marker) ? 1 : 0)) >= count;
    }

    /// <summary>Returns the markers of all messages that some disk has now.</summary>
    public HashSet<string> FindAll() =>
        [.. world.Disks.DistinctBy(disk => disk.Tables).SelectMany(FindMarkers)];

    /// <summary>Replaces the content of disks or seats, and records what was lost.</summary>
    public void ReplaceDisks(string place, Action replace)
    {
        var lost = FindAll();
        replace();
        var left = FindAll();
        lost.ExceptWith(left);
        foreach (var marker in lost)
        {
            _losses[marker] = (world.Now, left);
        }

        world.Ledger.Count(LastCopyDestroyed, lost.Count > 0);
        world.Trace.Add(place, $"has another disk; destroyed: [{string.Join(' ', lost)}]");
    }

    /// <summary>Reads a copy, because opening the store itself would change its files.</summary>
    public HashSet<string> FindMarkers(Disk disk)
    {
        var original = Path.Combine(disk.Tables.Path, SqliteStore.FileName);
        if (!File.Exists(original))
        {
            return [];
        }

        var copy = world.PathOf("inspected.db");
        foreach (var suffix in new[] { "", "-wal" })
        {
            var file = original + suffix;
            var content = File.Exists(file) ? disk.Tables.Cache.ReadFlushed(file) : [];
            File.WriteAllBytes(copy + suffix, content);
        }

        using var store = new SqliteConnection($"Data Source={copy};Pooling=false");
        store.Open();
        var tables = Read<string>(
            store, "SELECT name FROM sqlite_schema WHERE name IN ('entries', 'tail')");

        // A record of the tail can continue in the next row.
        var rows =
            from table in tables
            from row in Read<byte[]>(store, $"SELECT * FROM {table}")
            where table == "tail" || !IsDeadLetter(row)
            select row;
        var lists = ReadLargePayloads(store, original);
        return [.. Markers.FindIn([.. rows.Concat(lists).SelectMany(row => row)])];
    }

    /// <summary>It contains its message, but cannot return that to the readers of its topic.
    /// </summary>
    private static bool IsDeadLetter(byte[] entry) =>
        entry.AsSpan().IndexOf("dead-letter-id"u8) >= 0;

    /// <summary>
    /// A large entry, such as the copies after a fork, lies in a file. Its bytes count only once a
    /// commit names them.
    /// </summary>
    private static IEnumerable<byte[]> ReadLargePayloads(SqliteConnection store, string database)
    {
        const string query = "SELECT log, segment, start, length FROM extents WHERE seq NOT NULL";
        var hasTable = Read<string>(store, "SELECT name FROM sqlite_schema").Contains("extents");
        return
            from place in (hasTable ? Read<long>(store, query) : []).Chunk(4)
            let file = new SegmentFile(SegmentFile.FolderOf(database), place[0], place[1])
            where file.Length >= place[2] + place[3]
            select File.ReadAllBytes(file.Path).AsSpan((int)place[2], (int)place[3]).ToArray();
    }

    private static List<T> Read<T>(SqliteConnection store, string query)
    {
        using var command = new SqliteCommand(query, store);
        using var rows = command.ExecuteReader();
        var row = new object[rows.FieldCount];
        List<T> values = [];
        while (rows.Read())
        {
            rows.GetValues(row);
            values.AddRange(row.OfType<T>());
        }

        return values;
    }
}
