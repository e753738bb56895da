namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Converts successive versions of a table of slots to frontiers. It hashes each log's id once, and
/// the results share the logs that have not changed. Not thread-safe.
/// </summary>
/// <param name="slotsOf">Returns the slots that a value of the table stands for.</param>
internal sealed class SlotFrontier<T>(Func<T, IEnumerable<SeqRange>> slotsOf)
{
    private readonly Dictionary<LogId, (LogKey Key, T Value)> _logs = [];
    private IReadOnlyDictionary<LogId, T>? _table;

    /// <summary>The last result.</summary>
    public MessageFrontier Current { get; private set; } = MessageFrontier.Empty;

    /// <param name="table">It must be immutable.</param>
    public MessageFrontier Convert(IReadOnlyDictionary<LogId, T> table)
    {
        if (ReferenceEquals(table, _table))
        {
            return Current;
        }

        var changed = new List<LogKey>();
        var ranges = new List<MessageRange>();
        foreach (var (log, value) in table)
        {
            var isKnown = _logs.TryGetValue(log, out var known);
            if (!isKnown || !EqualityComparer<T>.Default.Equals(known.Value, value))
            {
                var key = isKnown ? known.Key : LogKey.Of(log);
                _logs[log] = (key, value);
                changed.Add(key);
                ranges.AddRange(slotsOf(value).Select(slots => MessageRange.Of(key, slots)));
            }
        }

        if (_logs.Count > table.Count)
        {
            foreach (var (log, known) in _logs.Where(log => !table.ContainsKey(log.Key)))
            {
                _logs.Remove(log);
                changed.Add(known.Key);
            }
        }

        _table = table;
        Current = Current.WithoutLogsOf(MessageFrontier.OfLogs(changed))
            .Union(MessageFrontier.Of(ranges));
        return Current;
    }
}
