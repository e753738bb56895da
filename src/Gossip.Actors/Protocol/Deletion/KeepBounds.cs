namespace Gossip.Actors.Protocol.Deletion;

/// <summary>The longest age and the most bytes of a topic's entries. Zero means no limit.</summary>
internal readonly record struct KeepBounds(TimeSpan Keep, long Bytes)
{
    public bool IsBounded => this != default;

    /// <summary>Whether one limit is lower than another, where zero means none.</summary>
    public static bool IsLower(long one, long other) => one > 0 && (other == 0 || one < other);

    /// <summary>Returns the lower of each pair of limits.</summary>
    public KeepBounds And(KeepBounds other) => new(
        IsLower(Keep.Ticks, other.Keep.Ticks) ? Keep : other.Keep,
        IsLower(Bytes, other.Bytes) ? Bytes : other.Bytes);

    /// <summary>Whether these limits can delete an entry that the others keep.</summary>
    public bool AreShorterThan(KeepBounds other) =>
        IsLower((long)Keep.TotalMilliseconds, (long)other.Keep.TotalMilliseconds)
        || IsLower(Bytes, other.Bytes);
}
