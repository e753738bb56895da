using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Protocol.Logs.Slots;

/// <summary>
/// The states of a topic's logs, in their sort order. A packed log is unpacked when it is looked
/// up, and stays so only if it changes.
/// </summary>
/// <remarks>
/// Do not keep a <see cref="LogState"/> from one step of the topic's state machine to the next,
/// because <see cref="ReleaseUnchanged"/> runs between them.
/// </remarks>
internal sealed class LogTable : IReadOnlyDictionary<LogId, LogState>
{
    /// <summary>The logs that were never packed, or have changed since.</summary>
    private readonly SortedDictionary<LogId, LogState> _states = [];
    private readonly SegmentLength _segmentLength;

    /// <summary>The logs that were unpacked in this step, by their row.</summary>
    private Dictionary<int, LogState>? _lookedUp;

    public LogTable(TopicRecord record)
    {
        _segmentLength = record.SegmentLength;
        var islands = record.Islands.ToLookup(island => island.Dot.Log);
        var rows = new List<PackedLog>(record.Logs.Length);

        // A memory topic removes its old logs instead.
        var mayPack = !record.Name.IsInMemory;
        foreach (var log in record.Logs.OrderBy(log => log.Log))
        {
            var state = new LogState(log, islands[log.Log]) { SegmentLength = _segmentLength };
            if (mayPack && state.Packed is { } row)
            {
                rows.Add(row);
            }
            else
            {
                _states.Add(log.Log, state);
            }
        }

        Packed = rows.Count == 0 ? PackedLogs.None : new([.. rows]);
        Count = record.Logs.Length;
    }

    public PackedLogs Packed { get; }

    public int Count { get; private set; }

    public IEnumerable<LogId> Keys =>
        Packed.Merge(_states.Keys, log => log, row => Packed[row].Log);

    /// <summary>Unpacks every log, so that the caller can change it.</summary>
    public IEnumerable<LogState> Values => Packed.Merge(_states.Values, state => state.Log, LookUp);

    /// <summary>All logs, only to be read: those that are packed are temporary copies.</summary>
    public IEnumerable<LogState> ReadOnlyValues =>
        Packed.Merge(_states.Values, state => state.Log, Read);

    /// <summary>Includes every log with a gap, a closure or an undelivered entry.</summary>
    public IEnumerable<LogState> NotPacked => _lookedUp is null
        ? _states.Values
        : _states.Values.Concat(_lookedUp.Values).OrderBy(state => state.Log);

    public LogState this[LogId key] => TryGetValue(key, out var state)
        ? state
        : throw new KeyNotFoundException($"The log {key} is unknown.");

    public bool ContainsKey(LogId key) => _states.ContainsKey(key) || Packed.FindRow(key) >= 0;

    public bool TryGetValue(LogId key, [MaybeNullWhen(false)] out LogState value)
    {
        if (!_states.TryGetValue(key, out value) && Packed.FindRow(key) is >= 0 and var row)
        {
            value = LookUp(row);
        }

        return value is not null;
    }

    public void Add(LogState state)
    {
        Invariant.Holds(Packed.FindRow(state.Log) < 0, $"{state.Log} is packed, and began again");
        _states.Add(state.Log, state);
        Count++;
    }

    public void Remove(LogId log)
    {
        Invariant.Holds(Packed.FindRow(log) < 0, $"{log} is packed and cannot be removed");
        if (_states.Remove(log))
        {
            Count--;
        }
    }

    /// <summary>Ends a step, and keeps only those unpacked logs that have changed.</summary>
    public void ReleaseUnchanged()
    {
        if (_lookedUp is null)
        {
            return;
        }

        foreach (var (row, state) in _lookedUp)
        {
            if (state.Packed != Packed[row])
            {
                _states.Add(state.Log, state);
            }
        }

        _lookedUp = null;
    }

    public IEnumerator<KeyValuePair<LogId, LogState>> GetEnumerator() =>
        Values.Select(state => KeyValuePair.Create(state.Log, state)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private LogState LookUp(int row)
    {
        _lookedUp ??= [];
        return _lookedUp[row] = Read(row);
    }

    private LogState Read(int row) =>
        _lookedUp?.GetValueOrDefault(row) ?? new(Packed[row]) { SegmentLength = _segmentLength };
}
