namespace Gossip.Actors.Protocol;

/// <summary>
/// Collects a worker's progress between two statuses. Consecutive ranges are joined here, which is
/// far cheaper than changing a frontier for each message.
/// </summary>
internal sealed class FinishedRanges
{
    private readonly List<(GroupEpoch Epoch, MessageRange Range)> _ranges = [];
    private readonly Dictionary<(LogKey Log, ulong Buckets), int> _last = [];

    public bool IsEmpty => _ranges.Count == 0;

    public void Add(GroupEpoch epoch, MessageRange range)
    {
        var key = (range.Log, range.Buckets);
        if (_last.TryGetValue(key, out var index)
            && _ranges[index] is var last && last.Range.To == range.From && last.Epoch.Is(epoch))
        {
            _ranges[index] = (epoch, last.Range with { To = range.To });
            return;
        }

        _last[key] = _ranges.Count;
        _ranges.Add((epoch, range));
    }

    /// <summary>Whether a message of a bucket was finished in an epoch. It is a search.</summary>
    public bool Contains(GroupEpoch epoch, LogKey log, MessageSlot slot, ulong bucket) =>
        _ranges.Exists(r => r.Range.Buckets == bucket && r.Range.Log == log && r.Epoch.Is(epoch)
            && r.Range.From <= slot && slot < r.Range.To);

    public GroupState MoveInto(GroupState state)
    {
        foreach (var ranges in
            _ranges.GroupBy(r => (r.Epoch.Number, r.Epoch.Id, r.Epoch.Start?.Id)))
        {
            state = state.Merge(new()
            {
                Epoch = ranges.First().Epoch,
                Progress = MessageFrontier.Of(ranges.Select(r => r.Range)),
            });
        }

        Clear();
        return state;
    }

    public void Clear()
    {
        _ranges.Clear();
        _last.Clear();
    }
}
