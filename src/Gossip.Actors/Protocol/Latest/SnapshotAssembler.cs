namespace Gossip.Actors.Protocol;

/// <summary>Collects parts, which may arrive in any order, until a snapshot is whole.</summary>
internal sealed class SnapshotAssembler
{
    private readonly Dictionary<(LogId Log, ulong Id, int Count), Parts> _unfinished = [];

    /// <summary>Returns false if the part, or the snapshot that it completes, is malformed.
    /// </summary>
    public bool TryAdd(Dot dot, Payload payload, out LatestSnapshot? whole)
    {
        whole = null;
        if (SnapshotPart.Read(payload) is not { } part)
        {
            return false;
        }

        var name = (dot.Log, part.Id, part.Count);
        if (!_unfinished.TryGetValue(name, out var parts))
        {
            _unfinished[name] = parts = new();
        }

        var isNew = parts.TryAdd(part.Index, dot.Seq, payload.Data);
        if (parts.Count < part.Count)
        {
            return isNew;
        }

        _unfinished.Remove(name);
        if (SnapshotCodec.Decode(parts.Join()) is { } content
            && content.Cover.Get(dot.Log) < parts.First)
        {
            whole = new(new(dot.Log, parts.First, parts.Last), content);
        }

        return whole is not null;
    }

    /// <summary>Frees the parts of snapshots that would no longer count when they are whole.
    /// </summary>
    public void DropCovered(VectorClock cover)
    {
        foreach (var (name, parts) in _unfinished)
        {
            if (cover.Get(name.Log) >= parts.First)
            {
                _unfinished.Remove(name);
            }
        }
    }

    private sealed class Parts
    {
        private readonly SortedDictionary<int, ReadOnlyMemory<byte>> _data = [];

        public int Count => _data.Count;

        public long First { get; private set; } = long.MaxValue;

        public long Last { get; private set; }

        public bool TryAdd(int index, long seq, ReadOnlyMemory<byte> data)
        {
            First = Math.Min(First, seq);
            Last = Math.Max(Last, seq);
            return _data.TryAdd(index, data);
        }

        public byte[] Join()
        {
            var all = new byte[_data.Values.Sum(part => part.Length)];
            var rest = all.AsMemory();
            foreach (var part in _data.Values)
            {
                part.CopyTo(rest);
                rest = rest[part.Length..];
            }

            return all;
        }
    }
}
