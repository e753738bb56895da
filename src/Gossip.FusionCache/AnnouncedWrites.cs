namespace Gossip.FusionCache;

/// <summary>
/// Remembers the highest timestamp with which each key was announced, in constant memory. Keys can
/// share a slot, which at worst evicts a local entry without need.
/// </summary>
internal sealed class AnnouncedWrites
{
    /// <summary>They take 128 KiB, and few keys that are written together share one.</summary>
    private const int Slots = 16_384;

    private readonly long[] _timestamps = new long[Slots];
    private readonly Lock _gate = new();

    /// <summary>Records a write, and returns whether it has the key's highest timestamp.</summary>
    public bool Record(Notification write)
    {
        var slot = SlotOf(write);
        lock (_gate)
        {
            var isHighest = write.Timestamp > _timestamps[slot];
            _timestamps[slot] = Math.Max(_timestamps[slot], write.Timestamp);
            return isHighest;
        }
    }

    /// <summary>Whether all recorded timestamps of a key are lower than that of a change.</summary>
    public bool Precede(Notification change) =>
        Volatile.Read(ref _timestamps[SlotOf(change)]) < change.Timestamp;

    private static uint SlotOf(Notification change) =>
        (uint)change.Key.GetHashCode(StringComparison.Ordinal) % Slots;
}
