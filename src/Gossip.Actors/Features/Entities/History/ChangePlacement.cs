using System.Collections.Immutable;

namespace Gossip.Actors.Features.Entities.History;

/// <summary>
/// Computes the place of each change of an entity in the one order: after all that its writer had
/// applied; otherwise by the writers' clocks. Places depend on the set of changes alone, not on
/// their order of arrival. Source of the stamps: hybrid logical clocks (Kulkarni et al., 2014),
/// computed by the readers, so that a writer cannot claim one.
/// </summary>
/// <param name="erased">
/// Finds the log and slot of an entry whose payloads were erased: what stands before it in its log
/// still counts as applied.
/// </param>
/// <param name="settled">What the checkpoint contains; no such change is placed here.</param>
/// <param name="settledStamp">Its newest stamp: all other changes come after it.</param>
internal sealed class ChangePlacement(
    Func<UInt128, SeenLog?> erased, Frontier settled, ulong settledStamp)
{
    /// <summary>Entries of each log that are remembered, at least; each by its last change.
    /// </summary>
    private const int KeptMin = 64;

    private readonly Dictionary<UInt128, SeenLog> _entries = [];
    private readonly Dictionary<UInt128, List<StampedSlot>> _logs = [];
    private bool _isPartial;

    public ulong SettledStamp => settledStamp;

    /// <summary>Places changes that may have arrived in any order.</summary>
    public IEnumerable<PlacedChange> PlaceAll(IReadOnlyCollection<EntityChange> changes)
    {
        var waiting = changes.Select(c => c.Entry).ToHashSet();
        var logs = changes.GroupBy(c => c.Log)
            .ToDictionary(log => log.Key, log => new Queue<EntityChange>(log.OrderBy(c => c.Slot)));

        // Each change names entries by their ids, so there is no circle, and each pass places one.
        for (var left = changes.Count; left > 0;)
        {
            var before = left;
            foreach (var log in logs.Values)
            {
                while (log.TryPeek(out var next) && !next.Seen.Any(seen => Waits(next, seen)))
                {
                    log.Dequeue();
                    left--;
                    yield return TryPlace(next)!;
                    if (!log.TryPeek(out var after) || after.Entry != next.Entry)
                    {
                        waiting.Remove(next.Entry);
                    }
                }
            }

            Invariant.Holds(left < before, "changes of an entity name each other");
        }

        // An erased entry has no changes to wait for, but those before it in its log were applied.
        bool Waits(EntityChange change, UInt128 seen) => waiting.Contains(seen)
            || (Find(seen) is var (log, seq) && log != change.Log
                && logs.TryGetValue(log, out var rest) && rest.TryPeek(out var first)
                && first.Seq < seq);
    }

    /// <summary>
    /// Places a change that arrived after all that its writer had applied. Null when a later one of
    /// its log is here already, or it depends on what is forgotten: then all must be placed anew.
    /// </summary>
    public PlacedChange? TryPlace(EntityChange change)
    {
        var own = _logs.GetValueOrDefault(change.Log, []);
        if (own.Count > 0 && own[^1].Slot.CompareTo(change.Slot) >= 0)
        {
            return null;
        }

        var newest = own.Count > 0 ? own[^1].Stamp : settledStamp;
        var seen = ImmutableArray.CreateBuilder<SeenLog>(change.Seen.Length);
        foreach (var (i, entry) in change.Seen.Index())
        {
            if (change.SeenAt.ElementAtOrDefault(i) is var at && settled.Contains(at.Log, at.Seq))
            {
                seen.Add(at);
            }
            else if (Find(entry) is not { } log)
            {
                if (_isPartial)
                {
                    return null;
                }
            }
            else if (log.Log != change.Log)
            {
                if (StampAt(log) is not { } stamp)
                {
                    return null;
                }

                seen.Add(log);
                newest = Math.Max(newest, stamp);
            }
        }

        newest = Math.Max((ulong)change.Time << ChangePlace.CounterBits, newest + 1);
        if (own.Count > 0 && own[^1].Entry == change.Entry)
        {
            own.RemoveAt(own.Count - 1);
        }

        own.Add(new(change.Entry, change.Slot, newest));
        _logs[change.Log] = own;
        _entries[change.Entry] = new(change.Log, change.Seq);
        return new(
            change, new(newest, change.Author, change.Log, change.Slot), seen.DrainToImmutable());
    }

    /// <summary>Forgets entries well before a stamp, once there are many.</summary>
    public void Trim(ulong before)
    {
        foreach (var log in _logs.Values.Where(log => log.Count > 4 * KeptMin))
        {
            var gone = Math.Max(0, log.Count(slot => slot.Stamp < before) - KeptMin);
            log.Take(gone).ToList().ForEach(slot => _entries.Remove(slot.Entry));
            log.RemoveRange(0, gone);
            _isPartial = true;
        }
    }

    /// <summary>The newest changes of each log, to go on from.</summary>
    public ImmutableArray<StampedLog> Save() =>
    [
        .. _logs.Select(log => new StampedLog(log.Key, [.. log.Value.TakeLast(KeptMin)])),
    ];

    public void Restore(ImmutableArray<StampedLog> saved)
    {
        _isPartial = true;
        foreach (var (log, slots) in saved)
        {
            _logs.Add(log, [.. slots]);
            foreach (var slot in slots)
            {
                _entries[slot.Entry] = new(log, slot.Slot.Seq);
            }
        }
    }

    /// <summary>Not every node knows the erased entries of a checkpoint: none counts.</summary>
    private SeenLog? Find(UInt128 entry) => _entries.TryGetValue(entry, out var known) ? known
        : erased(entry) is { } gone && !settled.Contains(gone.Log, gone.Seq) ? gone
        : null;

    /// <summary>
    /// The stamp of the last change of a log up to an entry; 0: there is none; null: forgotten.
    /// </summary>
    private ulong? StampAt(SeenLog seen)
    {
        // Nearly always one of the last.
        var stamps = _logs.GetValueOrDefault(seen.Log, []);
        var i = stamps.Count - 1;
        while (i >= 0 && stamps[i].Slot.Seq > seen.Seq)
        {
            i--;
        }

        return i >= 0 ? stamps[i].Stamp : _isPartial ? null : 0;
    }
}

/// <summary>A change's entry, slot and stamp.</summary>
internal readonly record struct StampedSlot(UInt128 Entry, Slot Slot, ulong Stamp);

/// <summary>The newest changes of one log.</summary>
internal sealed record StampedLog(UInt128 Log, ImmutableArray<StampedSlot> Slots);
