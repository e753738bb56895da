namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// The number of slots in a <see cref="Segment"/>. It is part of the protocol, and no setting
/// changes it. A store reports it with each topic and segment. Only the simulator's stores have
/// another length, so that retention starts after a few entries instead of a thousand.
/// </summary>
internal readonly record struct SegmentLength
{
    /// <summary>Kept as a difference, so that the default value is the standard length.</summary>
    private readonly long _shorterBy;

    public SegmentLength(long slots) => _shorterBy = Header.FullClockEvery - slots;

    public static SegmentLength Standard => default;

    public long Slots => Header.FullClockEvery - _shorterBy;

    /// <summary>The number of the segment that contains a slot.</summary>
    public long NumberOf(long seq) => seq / Slots;

    /// <summary>The first slot of the segment of this slot; 0 in the first segment.</summary>
    public long FloorAt(long seq) => NumberOf(seq) * Slots;
}
