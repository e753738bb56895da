using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Entities.Checkpoints;

/// <summary>The slots of each log whose events an index has.</summary>
internal sealed class ReadSlots(Dictionary<UInt128, long[][]> saved)
{
    private readonly Dictionary<UInt128, IntervalSet> _logs = saved.ToDictionary(
        log => log.Key, log => IntervalSet.Of(log.Value.Select(r => new SeqRange(r[0], r[1]))));

    public long LastOf(UInt128 log) => Of(log).Last;

    public void Add(UInt128 log, long seq) => _logs[log] = Of(log).Add(new(seq, seq));

    /// <summary>Forgets the slots below a floor; false when there were none.</summary>
    public bool Trim(UInt128 log, long floor)
    {
        var before = Of(log);
        return !(_logs[log] = before.Within(floor, Dot.SeqMax)).Equals(before);
    }

    /// <summary>Extends a checkpoint's frontier to the first gap of each log.</summary>
    public Frontier Extend(Frontier settled) => new(settled.Heads.SetItems(_logs.Select(log =>
        KeyValuePair.Create(log.Key, log.Value.NextOutside(settled.HeadOf(log.Key) + 1) - 1))));

    /// <summary>
    /// Logs that begin here at a floor of retention, up to which the checkpoint does not reach.
    /// </summary>
    public IEnumerable<UInt128> TrimmedBeyond(Frontier settled) =>
        from log in _logs
        where log.Value.Any(range => range.First == Segment.FloorAt(range.First)
            && !settled.Contains(log.Key, range.First - 1))
        select log.Key;

    public Dictionary<UInt128, long[][]> Save() => _logs.ToDictionary(
        log => log.Key, log => log.Value.Select(r => new[] { r.First, r.Last }).ToArray());

    private IntervalSet Of(UInt128 log) => _logs.GetValueOrDefault(log, IntervalSet.Empty);
}
