namespace Gossip.Actors.Platform;

/// <summary>
/// The node's source of random ids, nonces and seeds. It is cryptographic, unless a simulation has
/// replaced the <see cref="SystemServices"/>. Long-lived secrets never come from here.
/// </summary>
internal static class RandomSource
{
    public static byte[] NextBytes(int count)
    {
        var bytes = new byte[count];
        SystemServices.Current.FillRandom(bytes);
        return bytes;
    }

    public static ulong NextNumber() => BitConverter.ToUInt64(NextBytes(sizeof(ulong)));

    /// <summary>A remainder of 64 bits favors no result by more than one part in 2^32.</summary>
    public static int NextInRange(int min, int maxExclusive) =>
        (int)(min + (long)(NextNumber() % (ulong)((long)maxExclusive - min)));

    /// <summary>Returns lowercase hexadecimal digits.</summary>
    public static string NextHex(int digits) =>
        Convert.ToHexStringLower(NextBytes((digits + 1) / 2))[..digits];

    /// <summary>Returns a fast generator for choices that need not be secret.</summary>
    public static Random NewGenerator() => new(NextInRange(0, int.MaxValue));
}
