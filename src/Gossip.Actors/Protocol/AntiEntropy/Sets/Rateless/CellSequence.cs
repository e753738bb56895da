namespace Gossip.Actors.Protocol.AntiEntropy.Sets.Rateless;

/// <summary>
/// The cells that an element is part of, in ascending order: cell 0, and each cell i after it with
/// a probability of 1 / (1 + i/2). They follow from the element's keyed hash alone.
/// </summary>
internal struct CellSequence(ulong hash)
{
    private const double Unit = 1.0 / (1L << 53);

    private int _draws;

    public readonly ulong Hash => hash;

    /// <summary>The current one.</summary>
    public int Cell { get; private set; }

    /// <summary>
    /// From cell i the gap is more than g with the probability (i+1)(i+2) / ((i+g+1)(i+g+2)); this
    /// is its exact inverse. Each operation is exact to the last bit in IEEE 754, so all nodes draw
    /// the same: a fused or vectorised one would not be.
    /// </summary>
    public void MoveNext()
    {
        var random = (double)(long)((Random(hash, ++_draws) >> 11) + 1) * Unit;
        double i = Cell;
        var gap = Math.Ceiling(
            Math.Sqrt(((i + 1) * (i + 2) / random) + 0.25) - (i + 1.5));
        Cell = (int)(i + Math.Max(1, gap)); // At most int.MaxValue: the conversion saturates.
    }

    /// <summary>A number of SplitMix64 (Steele, Lea and Flood, 2014).</summary>
    private static ulong Random(ulong seed, int draw)
    {
        var z = seed + ((ulong)draw * 0x9e3779b97f4a7c15);
        z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
        z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
        return z ^ (z >> 31);
    }
}
