using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Slots that this peer has not offered but may still hold. They are requested until it answers, or
/// until three requests in a row have timed out.
/// </summary>
internal sealed class SpeculativeRequests
{
    private const int TriesMax = 3;

    private readonly SortedDictionary<LogId, IntervalSet> _slots = [];
    private int _tries;

    public bool IsEmpty => _slots.Count == 0;

    public void Add(LogId log, IntervalSet slots)
    {
        if (!slots.IsEmpty)
        {
            _slots[log] = _slots.GetValueOrDefault(log, IntervalSet.Empty).Union(slots);
        }
    }

    public bool Has(LogId log, IntervalSet slots) =>
        _slots.TryGetValue(log, out var hoped) && !hoped.Intersect(slots).IsEmpty;

    /// <summary>Takes the next slots to request, at most <paramref name="room"/>.</summary>
    public ImmutableArray<WantedEntries> Take(
        long room, Func<LogId, IntervalSet, IntervalSet> wantedOf)
    {
        var wants = ImmutableArray.CreateBuilder<WantedEntries>();
        foreach (var (log, slots) in _slots.ToArray())
        {
            if (room <= 0 || wants.Count == WireLimits.WantsMax)
            {
                break;
            }

            _slots.Remove(log);
            var lacking = wantedOf(log, slots);
            var wanted = IntervalSet.Of(lacking.Take(room).Take(WireLimits.RangesMax));
            if (!wanted.IsEmpty)
            {
                room -= wanted.Slots;
                wants.Add(WantedEntries.EntriesOf(log, wanted));
                Add(log, lacking.Within(wanted.Last + 1, Dot.SeqMax));
            }
        }

        return wants.DrainToImmutable();
    }

    /// <summary>
    /// Requests again what comes after the last entry of an answer: its page may have had no room
    /// for it. After an answer without any requested entry, nothing is requested again.
    /// </summary>
    public void Renew(ImmutableArray<WantedEntries> wants, ImmutableArray<Entry> answer)
    {
        _tries = 0;
        var heads = wants.Select(w => answer
            .Where(e => e.Header.Log == w.Log && w.Entries.Contains(e.Header.Seq))
            .Select(e => e.Header.Seq)
            .DefaultIfEmpty(0)
            .Max()).ToList();
        var reached = heads.FindLastIndex(head => head > 0);
        for (var i = reached; i >= 0 && i < wants.Length; i++)
        {
            Add(wants[i].Log, wants[i].Entries.Within(heads[i] + 1, Dot.SeqMax));
        }
    }

    public void Retry(ImmutableArray<WantedEntries> wants)
    {
        if (++_tries < TriesMax)
        {
            wants.ToList().ForEach(w => Add(w.Log, w.Entries));
        }
    }
}
