namespace Gossip.Actors.Protocol;

/// <summary>Decides which deletions and expired values a snapshot leaves out.</summary>
/// <param name="Now">The time in Unix milliseconds.</param>
/// <param name="Keep">How long they are kept.</param>
/// <param name="IsClockTrusted">A clock that is far ahead would destroy valid values.</param>
internal readonly record struct DeletionHorizon(long Now, TimeSpan Keep, bool IsClockTrusted)
{
    public bool Omits(KeyedWrite write)
    {
        var oldest = Now - (long)Keep.TotalMilliseconds;
        return write.IsDeletion
            ? write.Version / 1000 < oldest
            : IsClockTrusted && write.ExpiresAt < oldest;
    }
}
