namespace Gossip.Actors.Protocol.Deletion;

/// <summary>The size and the age of a stored entry. Times are in Unix milliseconds.</summary>
/// <param name="Seq">The entry's slot.</param>
/// <param name="Bytes">The entry's size.</param>
/// <param name="Stamped">What this node's clock showed when the entry arrived.</param>
/// <param name="Arrived">That time, corrected for later jumps of the clock.</param>
/// <param name="AgeAtArrival">Zero, unless the entry was copied to this node when it was new.
/// </param>
internal readonly record struct DatedEntry(
    long Seq, long Bytes, long Stamped, long Arrived, EntryAge AgeAtArrival)
{
    /// <summary>Its place in this node's order of delivery; 0 if it has none.</summary>
    public long Position { get; init; }

    /// <summary>The monotonic time of its arrival, which only a store in memory keeps.</summary>
    public TimeSpan Elapsed { get; init; }
}

/// <summary>The part of a log that retention may delete.</summary>
/// <param name="First">The first entry at or above the floor.</param>
/// <param name="Floor">The highest floor that the log has had.</param>
/// <param name="FloorMost">The slot of the first entry that must stay.</param>
internal sealed record DeletableRange(DatedEntry First, long Floor, long FloorMost);

/// <summary>Asks for the first entries in some slots of a log, up to a number.</summary>
internal readonly record struct DateQuery(LogId Log, SeqRange Slots, int EntriesMax);
