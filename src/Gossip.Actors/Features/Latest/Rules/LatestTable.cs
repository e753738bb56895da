using System.Runtime.InteropServices;

namespace Gossip.Actors.Features.Latest.Rules;

/// <summary>The winning write of each key, including deletions and expired values.</summary>
internal sealed class LatestTable(LatestTable.IObserver? observer = null)
{
    private static readonly Comparer<(long Time, string Key)> ByTime =
        Comparer<(long Time, string Key)>.Create((one, other) => one.Time == other.Time
            ? string.CompareOrdinal(one.Key, other.Key)
            : one.Time.CompareTo(other.Time));

    private readonly KeyIndex _keys = new();

    /// <summary>The values that can expire and that <see cref="Expire"/> has not reached.</summary>
    private readonly SortedSet<(long Time, string Key)> _expiring = new(ByTime);

    /// <summary>Those that it has reached. They come back if the clock is set back.</summary>
    private readonly SortedSet<(long Time, string Key)> _expired = new(ByTime);

    private Dictionary<string, KeyedWrite> _winners = [];

    public interface IObserver
    {
        void NoteChanged(string key, bool hadValue);

        /// <summary>Notes a key of which not even a deletion is left.</summary>
        void NoteForgotten(string key);
    }

    public IReadOnlyCollection<KeyedWrite> Winners => _winners.Values;

    /// <summary>The number of keys that have a value.</summary>
    public int Values { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>See <see cref="KeyedWrite.MemoryOf"/>.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>When the next value expires, in Unix milliseconds.</summary>
    public long? NextExpiry => _expiring.Count > 0 ? _expiring.Min.Time : null;

    public KeyedWrite? Find(string key) => _winners.TryGetValue(key, out var found) ? found : null;

    /// <summary>Returns the version with which a write made now wins over the current one.
    /// </summary>
    /// <returns>Null if the key has the highest possible version.</returns>
    public long? NextVersion(string key, long microseconds) => Find(key)?.Version switch
    {
        long.MaxValue => null,
        { } current => Math.Max(microseconds, current + 1),
        null => microseconds,
    };

    /// <summary>Returns the winners with a prefix, in the order of their keys.</summary>
    public IEnumerable<KeyedWrite> List(string prefix, string? after) =>
        _keys.List(prefix, after).Select(key => _winners[key]);

    /// <summary>Returns the winners that match a pattern, in the order of their keys.</summary>
    public IEnumerable<KeyedWrite> List(KeyPattern pattern, string? after) =>
        _keys.List(pattern, after).Select(key => _winners[key]);

    /// <summary>Makes a write the winner of its key, unless a better one is.</summary>
    public void Offer(KeyedWrite write)
    {
        if (TryWin(_winners, write, out var beaten))
        {
            RecordChange(write.Key, beaten, write);
        }
    }

    /// <summary>Replaces all winners with the best of these writes.</summary>
    public void ReplaceAll(IEnumerable<KeyedWrite> writes)
    {
        var former = _winners;
        _winners = new(Values);
        foreach (var write in writes)
        {
            TryWin(_winners, write, out _);
        }

        foreach (var (key, write) in _winners)
        {
            if (!former.Remove(key, out var before) || !before.IsSame(write))
            {
                RecordChange(key, before, write);
            }
        }

        foreach (var (key, before) in former)
        {
            RecordChange(key, before, null);
        }
    }

    /// <summary>Reports the values that a time in Unix milliseconds ends or brings back.</summary>
    public void Expire(long now)
    {
        while (NextExpiry <= now)
        {
            var next = _expiring.Min;
            _expiring.Remove(next);
            _expired.Add(next);
            Values--;
            observer?.NoteChanged(next.Key, true);
        }

        while (_expired.Count > 0 && _expired.Max is var last && last.Time > now)
        {
            _expired.Remove(last);
            _expiring.Add(last);
            Values++;
            observer?.NoteChanged(last.Key, false);
        }
    }

    private static bool TryWin(
        Dictionary<string, KeyedWrite> winners, KeyedWrite write, out KeyedWrite? before)
    {
        ref var winner = ref CollectionsMarshal.GetValueRefOrAddDefault(winners, write.Key, out _);
        before = winner;
        winner = before is null || write.Beats(before) ? write : before;
        return winner != before;
    }

    private void RecordChange(string key, KeyedWrite? before, KeyedWrite? after)
    {
        var hadValue = before is { CanExpire: true }
            ? !_expired.Remove((before.ExpiresAt, key)) && _expiring.Remove((before.ExpiresAt, key))
            : before is { IsDeletion: false };
        var hasValue = after is { IsDeletion: false };
        if (after is { CanExpire: true })
        {
            _expiring.Add((after.ExpiresAt, key));
        }

        Values += (hasValue ? 1 : 0) - (hadValue ? 1 : 0);
        Bytes += (after?.Bytes ?? 0) - (before?.Bytes ?? 0);
        MemoryBytes += (after?.MemoryBytes ?? 0) - (before?.MemoryBytes ?? 0);
        if (hadValue || hasValue)
        {
            observer?.NoteChanged(key, hadValue);
        }

        if (before is null)
        {
            _keys.Add(key);
        }
        else if (after is null)
        {
            _keys.Remove(key);
            observer?.NoteForgotten(key);
        }
    }
}
