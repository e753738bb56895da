namespace Gossip.Actors.Protocol.Clocks;

/// <summary>
/// Remembers the different times by which this node and its witnesses may have dated something.
/// What was dated by a wrong clock ages by that clock, also after it has been corrected.
/// </summary>
internal sealed class RecentClocks
{
    /// <summary>A cluster rarely has more than one wrong clock. The oldest is forgotten.</summary>
    private const int ClocksMax = 16;

    private readonly List<(long Origin, TimeSpan UsedAt)> _clocks = [];

    public void Note(ClockVerdict verdict)
    {
        var (own, now) = (ClockJudge.OriginOf(verdict.Reading), verdict.Reading.Elapsed);
        _clocks.RemoveAll(clock => ClockJudge.Agree(clock.Origin, verdict.Origin));
        AddIfNew(verdict.Origin, now);

        // A witness stops using its clock once it is outvoted, however long that stays wrong.
        foreach (var (_, offset) in verdict.Dissenters)
        {
            AddIfNew(own + offset, now);
        }
    }

    /// <summary>Returns what each clock that was in use since a time would show now.</summary>
    public long[] ReadAll(TimeSpan now, TimeSpan since) =>
    [
        .. from clock in _clocks
           where clock.UsedAt >= since
           select clock.Origin + (long)now.TotalMilliseconds,
    ];

    private void AddIfNew(long origin, TimeSpan now)
    {
        if (_clocks.Exists(clock => ClockJudge.Agree(clock.Origin, origin)))
        {
            return;
        }

        if (_clocks.Count == ClocksMax)
        {
            _clocks.RemoveAt(0);
        }

        _clocks.Add((origin, now));
    }
}
