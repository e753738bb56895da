namespace Gossip.Mqtt.Storage;

/// <summary>What latest values count towards the two limits of a node.</summary>
/// <param name="Data">The bytes of live data in their topic.</param>
/// <param name="Memory">The bytes of memory.</param>
internal readonly record struct Footprint(long Data, long Memory)
{
    /// <summary>What the topic adds to a key and its value.</summary>
    private const int DataOverhead = 64;

    /// <summary>What they take in memory besides their bytes.</summary>
    private const int MemoryOverhead = 512;

    /// <summary>Estimates one value from the characters of its key and headers, and its bytes.
    /// </summary>
    public static Footprint OfValue(int characters, int bytes) => new(
        DataOverhead + characters + bytes, MemoryOverhead + (sizeof(char) * characters) + bytes);

    public static Footprint OfBytes(int bytes) => new(bytes, bytes);

    public static Footprint operator +(Footprint a, Footprint b) =>
        new(a.Data + b.Data, a.Memory + b.Memory);

    public static Footprint operator -(Footprint a, Footprint b) =>
        new(a.Data - b.Data, a.Memory - b.Memory);
}
