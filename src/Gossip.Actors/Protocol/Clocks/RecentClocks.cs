namespace Gossip.Actors.Protocol;

/// <summary>
/// Remembers the different times that this node and its witnesses have had. What was dated by a
/// wrong clock ages by that clock, also after it has been corrected.
/// </summary>
internal sealed class RecentClocks
{
    /// <summary>A cluster rarely has more than one wrong clock. The oldest is forgotten.</summary>
    private const int ClocksMax = 16;

    private readonly List<(long Origin, TimeSpan SeenAt)> _clocks = [];

    public void Note(ClockVerdict verdict)
    {
        var (own, now) = (ClockJudge.OriginOf(verdict.Reading), verdict.Reading.Elapsed);
        Note(own, now);
        Note(verdict.Origin, now);
        foreach (var (_, offset) in verdict.Dissenters)
        {
            Note(own + offset, now);
        }
    }

    /// <summary>Returns what each clock that was seen since a time would show now.</summary>
    public long[] ReadAll(TimeSpan now, TimeSpan since) =>
    [
        .. from clock in _clocks
           where clock.SeenAt >= since
           select clock.Origin + (long)now.TotalMilliseconds,
    ];

    private void Note(long origin, TimeSpan now)
    {
        _clocks.RemoveAll(clock => ClockJudge.Agree(clock.Origin, origin));
        if (_clocks.Count == ClocksMax)
        {
            _clocks.RemoveAt(0);
        }

        _clocks.Add((origin, now));
    }
}
