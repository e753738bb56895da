using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>The logs whose next entry waits for a slot of another log.</summary>
internal sealed class BlockedLogs
{
    /// <summary>Blocked entries that the status view shows at most.</summary>
    public const int ShownMax = 100;

    private readonly SortedDictionary<LogId, (long Seq, CausalDependency On)> _blocked = [];
    private readonly Dictionary<LogId, SortedSet<(long Awaited, LogId Log)>> _waitingOn = [];

    public IReadOnlyCollection<LogId> Logs => _blocked.Keys;

    public ImmutableArray<BlockedView> Views => _blocked.Count == 0
        ? []
        : [.. _blocked.Take(ShownMax).Select(blocked => new BlockedView(
            new(blocked.Key, blocked.Value.Seq), new(blocked.Value.On.Log, blocked.Value.On.Seq)))];

    /// <summary>Returns what the next entry of a log waits for; null if for nothing.</summary>
    public CausalDependency? AwaitedBy(LogId log) =>
        _blocked.TryGetValue(log, out var blocked) ? blocked.On : null;

    /// <summary>Lists the logs that wait for a slot of this log, up to the given one.</summary>
    public IEnumerable<LogId> WaitingOn(LogId log, long last) =>
        _waitingOn.TryGetValue(log, out var waiting) && waiting.Min.Awaited <= last
            ? waiting.TakeWhile(waiter => waiter.Awaited <= last).Select(waiter => waiter.Log)
            : [];

    public void Add(Dot entry, CausalDependency on)
    {
        _blocked.Add(entry.Log, (entry.Seq, on));
        if (!_waitingOn.TryGetValue(on.Log, out var waiting))
        {
            _waitingOn[on.Log] = waiting = [];
        }

        waiting.Add((on.Seq, entry.Log));
    }

    public void Remove(LogId log)
    {
        if (AwaitedBy(log) is not { } on)
        {
            return;
        }

        _blocked.Remove(log);
        var waiting = _waitingOn[on.Log];
        waiting.Remove((on.Seq, log));
        if (waiting.Count == 0)
        {
            _waitingOn.Remove(on.Log);
        }
    }
}
