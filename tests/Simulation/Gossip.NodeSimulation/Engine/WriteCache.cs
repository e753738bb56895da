namespace Gossip.NodeSimulation;

/// <summary>
/// Knows which writes to a disk are not flushed yet, so that a loss of power can undo them. It also
/// remembers the markers of the messages that have been flushed.
/// </summary>
internal sealed class WriteCache
{
    private readonly Dictionary<string, List<Write>> _unflushed = [];

    /// <summary>The flushed markers of each node that has had the disk, in order.</summary>
    private readonly List<HashSet<string>> _flushedMarkers = [[]];

    /// <summary>Whether the disk has ever had a message, even if it was deleted later.</summary>
    public bool HasFlushed(string marker) => CountHolders(marker) > 0;

    /// <summary>Counts the nodes that have flushed a message to this disk, one after another.
    /// </summary>
    public int CountHolders(string marker) => _flushedMarkers.Count(set => set.Contains(marker));

    public void BeginNewNode() => _flushedMarkers.Add([]);

    public void Add(string path, Write write)
    {
        _unflushed.TryAdd(path, []);
        _unflushed[path].Add(write);
    }

    public void Flush(string path)
    {
        _unflushed.Remove(path, out var writes);
        _flushedMarkers[^1].UnionWith(writes?.SelectMany(write => write.Markers) ?? []);
    }

    /// <summary>Call it when the files are replaced.</summary>
    public void Clear() => _unflushed.Clear();

    /// <summary>Returns what a file has for certain after a loss of power.</summary>
    public byte[] ReadFlushed(string path)
    {
        using var content = new MemoryStream();
        content.Write(File.ReadAllBytes(path));
        Undo(content, _unflushed.GetValueOrDefault(path, []));
        return content.ToArray();
    }

    /// <summary>Each file loses all of its unflushed writes, or some of the last ones.</summary>
    public void LosePower(Dice dice)
    {
        foreach (var (path, writes) in _unflushed.Where(file => File.Exists(file.Key)))
        {
            using var file = File.OpenWrite(path);
            Undo(file, writes.Skip(dice.Pick(0, dice.Next(writes.Count))));
        }

        Clear();
    }

    private static void Undo(Stream file, IEnumerable<Write> writes)
    {
        foreach (var write in writes.Reverse())
        {
            file.Position = write.Offset;
            file.Write(write.FormerBytes);
            file.SetLength(write.FormerLength);
        }
    }

    /// <summary>What a write has replaced, and the markers that it contains.</summary>
    public sealed record Write(
        long Offset, byte[] FormerBytes, long FormerLength, IReadOnlyList<string> Markers);
}
