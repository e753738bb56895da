using System.Runtime.InteropServices;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Collects a worker's progress between two statuses. Consecutive ranges are joined here, which is
/// far cheaper than changing a frontier for each message.
/// </summary>
internal sealed class FinishedRanges
{
    private readonly List<(GroupEpoch Epoch, MessageRange Range)> _ranges = [];
    private readonly Dictionary<(LogKey Log, ulong Buckets), int> _last = [];

    /// <summary>The range that grew last, which the next message of a batch continues.</summary>
    private int _recent;

    public bool IsEmpty => _ranges.Count == 0;

    public void Add(GroupEpoch epoch, MessageRange range)
    {
        Invariant.Holds(
            range.From < range.To && ulong.IsPow2(range.Buckets),
            "a worker finishes a range that is not empty, in one bucket");
        var key = (range.Log, range.Buckets);
        if (!TryExtend(_recent, epoch, range)
            && !(_last.TryGetValue(key, out _recent) && TryExtend(_recent, epoch, range)))
        {
            _last[key] = _recent = _ranges.Count;
            _ranges.Add((epoch, range));
        }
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

    private bool TryExtend(int index, GroupEpoch epoch, MessageRange range)
    {
        if (index >= _ranges.Count)
        {
            return false;
        }

        ref var last = ref CollectionsMarshal.AsSpan(_ranges)[index];
        if (last.Range.To != range.From || last.Range.Buckets != range.Buckets
            || last.Range.Log != range.Log || !last.Epoch.Is(epoch))
        {
            return false;
        }

        last.Range = last.Range with { To = range.To };
        return true;
    }
}
