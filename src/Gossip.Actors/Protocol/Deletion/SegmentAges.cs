namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Tells the ages of segments in an application's own store, which does not date single entries.
/// A segment is as old as the time since this process saw it grow. Only what an earlier process
/// left is as old as the wall clock says.
/// </summary>
internal sealed class SegmentAges(ClockReading carriedSince)
{
    private Dictionary<(LogId, long), Sighting>? _seen;
    private SegmentLength _length;

    public void Update(IEnumerable<Segment> segments, ClockReading now)
    {
        _length = segments.FirstOrDefault().Length;
        _seen = segments.ToDictionary(s => (s.Log, s.Number), s => SightingOf(s, now));
    }

    /// <summary>Forgets the segment below a floor, so new entries in it get their own age.
    /// </summary>
    public void Forget(Dot floor) => _seen?.Remove((floor.Log, _length.NumberOf(floor.Seq - 1)));

    public PortionAge AgeOf(Segment segment, SweepClock clock)
    {
        var seen = _seen![(segment.Log, segment.Number)];
        var watched = (long)(clock.Now.Elapsed - seen.At).TotalMilliseconds;
        var stay = seen.IsNew
            ? watched
            : Math.Max(watched, clock.Now.UnixMilliseconds - segment.Newest);
        return new(clock.IsBelieved ? stay : watched, stay, segment.Newest);
    }

    private Sighting SightingOf(Segment segment, ClockReading now) =>
        _seen?.GetValueOrDefault((segment.Log, segment.Number)) is { } before
        && before.Entries == segment.Entries
            ? before
            : new(
                segment.Entries,
                now.Elapsed,
                _seen is not null || segment.Newest >= carriedSince.UnixMilliseconds);

    /// <summary>
    /// Time since which a segment has this many entries, and whether this process saw them arrive.
    /// </summary>
    private sealed record Sighting(long Entries, TimeSpan At, bool IsNew);
}
