namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>Collects parts, which may arrive in any order, until a snapshot is whole.</summary>
/// <param name="keep">See <see cref="SnapshotDecoder"/>.</param>
internal sealed class SnapshotAssembler(Func<KeyedWrite, KeyedWrite> keep)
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
            _unfinished[name] = parts = new(new(keep));
        }

        var isNew = parts.TryAdd(part.Index, dot.Seq, payload.Data);
        if (parts.Count < part.Count)
        {
            return isNew;
        }

        _unfinished.Remove(name);
        if (parts.Decoder.Finish() is { } content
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

    private sealed class Parts(SnapshotDecoder decoder)
    {
        /// <summary>The parts that wait for an earlier one.</summary>
        private readonly Dictionary<int, ReadOnlyMemory<byte>> _early = [];

        public SnapshotDecoder Decoder => decoder;

        /// <summary>The number of parts that have been decoded.</summary>
        public int Count { get; private set; }

        public long First { get; private set; } = long.MaxValue;

        public long Last { get; private set; }

        public bool TryAdd(int index, long seq, ReadOnlyMemory<byte> data)
        {
            First = Math.Min(First, seq);
            Last = Math.Max(Last, seq);
            var isNew = index >= Count && _early.TryAdd(index, data);
            for (; _early.Remove(Count, out var next); Count++)
            {
                decoder.Append(next.Span);
            }

            return isNew;
        }
    }
}
