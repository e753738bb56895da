namespace Gossip.Actors.Api.Packages;

/// <summary>Gives the packages the node's <see cref="RandomSource"/>.</summary>
internal static class NodeRandom
{
    public static byte[] NextBytes(int count) => RandomSource.NextBytes(count);

    public static long NextInt64() => unchecked((long)RandomSource.NextNumber());

    /// <inheritdoc cref="RandomSource.NextHex"/>
    public static string NextHex(int digits) => RandomSource.NextHex(digits);

    /// <summary>Returns the 32 digits of a UUID of version 7 (RFC 9562, section 5.7).</summary>
    public static string NextTimeOrderedId(DateTimeOffset time)
    {
        var variant = RandomSource.NextInRange(0b1000, 0b1100);
        return $"{time.ToUnixTimeMilliseconds():x12}7{NextHex(3)}{variant:x}{NextHex(15)}";
    }
}
