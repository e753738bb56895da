namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// An invertible Bloom lookup table of a set of heads. With it, a node whose own heads differ in up
/// to about ten can reconstruct the set. The result must be verified with a digest.
/// </summary>
internal sealed class HeadSketch
{
    /// <summary>Each head is in one cell of each row.</summary>
    private const int Rows = 4;

    private const int Columns = 6;

    private readonly Cell[] _cells = new Cell[Rows * Columns];

    public static HeadSketch Of(IEnumerable<LogHead> heads)
    {
        var sketch = new HeadSketch();
        foreach (var head in heads)
        {
            sketch.Toggle(head);
        }

        return sketch;
    }

    public static HeadSketch Read(ref MessageReader reader)
    {
        var sketch = new HeadSketch();
        foreach (ref var cell in sketch._cells.AsSpan())
        {
            cell = new(
                reader.UInt64(), reader.UInt32(), reader.Varint(), reader.UInt48(),
                reader.UInt32());
        }

        return sketch;
    }

    public void Write(MessageWriter writer)
    {
        foreach (var (high, low, seq, time, check) in _cells)
        {
            writer.UInt64(high).UInt32(low).Varint(seq).UInt48(time).UInt32(check);
        }
    }

    /// <summary>Returns as many as it can find of the heads that only one set has.</summary>
    public List<LogHead> FindDifferences(IEnumerable<LogHead> heads)
    {
        var rest = Of(heads);
        for (var i = 0; i < _cells.Length; i++)
        {
            rest._cells[i] = rest._cells[i].Xor(_cells[i]);
        }

        // Each head empties a cell, so only a forged sketch yields more heads than it has cells.
        var found = new List<LogHead>();
        while (found.Count < _cells.Length
            && rest._cells.Select(cell => cell.OnlyHead).FirstOrDefault(head => head is not null)
                is { } next)
        {
            found.Add(next);
            rest.Toggle(next);
        }

        return found;
    }

    private void Toggle(LogHead head)
    {
        var cell = new Cell(
            head.Log.High, head.Log.Low, (ulong)head.Seq, (ulong)head.Time, (uint)head.Digest);
        var choices = (ulong)(head.Digest >> 64);
        for (var row = 0; row < Rows; row++, choices /= Columns)
        {
            var index = (row * Columns) + (int)(choices % Columns);
            _cells[index] = _cells[index].Xor(cell);
        }
    }

    private readonly record struct Cell(ulong High, uint Low, ulong Seq, ulong Time, uint Check)
    {
        public LogHead? OnlyHead => Seq is > 0 and <= Dot.SeqMax
            && new LogHead(new(High, Low), (long)Seq, (long)Time) is var head
            && (uint)head.Digest == Check ? head : null;

        public Cell Xor(Cell other) => new(
            High ^ other.High, Low ^ other.Low, Seq ^ other.Seq, Time ^ other.Time,
            Check ^ other.Check);
    }
}
