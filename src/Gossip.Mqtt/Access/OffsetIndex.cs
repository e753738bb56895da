namespace Gossip.Mqtt.Access;

/// <summary>
/// Finds the places in a file that may have a key. It takes 8 bytes for each key, whereas parsed
/// objects would take many times the size of the file.
/// </summary>
internal sealed class OffsetIndex
{
    /// <summary>Each has a hash code in its upper half, and an offset in its lower half.</summary>
    private readonly long[] _entries;

    public OffsetIndex(IEnumerable<(int Hash, int Offset)> places)
    {
        _entries = [.. places.Select(place => ((long)place.Hash << 32) | (uint)place.Offset)];
        Array.Sort(_entries);
    }

    public bool IsEmpty => _entries.Length == 0;

    public static int HashOf(string key) => key.GetHashCode(StringComparison.Ordinal);

    public static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    /// <summary>Returns offsets in ascending order. Other keys can have the same hash code.
    /// </summary>
    public IEnumerable<int> Find(int hash)
    {
        var found = Array.BinarySearch(_entries, (long)hash << 32);
        return _entries.Skip(found < 0 ? ~found : found)
            .TakeWhile(entry => entry >> 32 == hash)
            .Select(entry => (int)(entry & int.MaxValue));
    }
}
