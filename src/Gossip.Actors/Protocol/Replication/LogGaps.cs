using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// The logs in which stored entries wait for earlier entries of the same log. A push has only new
/// entries, so it can overtake the older ones that a round fetches. If their author loses its disk
/// in between, the gap stays until an operator skips it.
/// </summary>
internal sealed class LogGaps
{
    private readonly SortedDictionary<LogId, BlockedView> _gaps = [];

    /// <summary>The first entry after each gap, and the last slot of that gap.</summary>
    public ImmutableArray<BlockedView> Views =>
        _gaps.Count == 0 ? [] : [.. _gaps.Values.Take(BlockedLogs.ShownMax)];

    /// <summary>Call this method when all entries of the log that can be delivered are.</summary>
    public void Update(LogState log)
    {
        if (log.NextToDeliver > log.Holdings.Head && !log.Holdings.Islands.IsEmpty)
        {
            var next = log.Holdings.Islands[0].First;
            _gaps[log.Log] = new(new(log.Log, next), new(log.Log, next - 1))
            {
                GapStart = log.Holdings.Head + 1,
            };
        }
        else
        {
            _gaps.Remove(log.Log);
        }
    }
}
