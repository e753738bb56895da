namespace Gossip.Fuzz.Coverage;

/// <summary>Which ways did the code go? Instrumented code counts here.</summary>
/// <remarks>
/// One count per edge, that is per pair of blocks that ran one after the other: the source is
/// AFL's map. Two edges may share a count; with this many that is rare. One thread fuzzes.
/// </remarks>
public static class Counters
{
    public const int Edges = 1 << 16;

    private static byte[] _counts = new byte[Edges];
    private static byte[] _taken = new byte[Edges];
    private static int _previous;

    /// <summary>What was counted up to the last <see cref="Take"/>.</summary>
    internal static ReadOnlySpan<byte> Taken => _taken;

    /// <summary>At the start of each block; the number of the block is its own.</summary>
    public static void Hit(int block)
    {
        _counts[(block ^ _previous) & (Edges - 1)]++;
        _previous = block >> 1;
    }

    /// <summary>
    /// Keeps what was counted since <see cref="Clear"/>. It exchanges the two arrays, because a
    /// copy takes longer than decoding most inputs, so call <see cref="Clear"/> before each input.
    /// </summary>
    internal static void Take() => (_counts, _taken) = (_taken, _counts);

    internal static void Clear()
    {
        Array.Clear(_counts);
        _previous = 0;
    }
}
