using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Watches for one reader the logs in which this node is behind its cursor, because the entries
/// that arrive there may belong to another branch. Not thread-safe.
/// </summary>
internal sealed class BranchWatch(TopicFrontiers frontiers, CursorContent.Portable cursor)
{
    private MessageFrontier _watched = MessageFrontier.OfLogs(
        cursor.Anchors.Where(anchor => !anchor.Value.IsProven).Select(anchor => anchor.Key));

    private MessageFrontier _compared = MessageFrontier.Empty;
    private CursorContent.Portable _cursor = cursor;

    /// <summary>Whether this node is known to have the branch that the cursor covers.</summary>
    public bool IsProven(LogKey log) =>
        _cursor.Anchors.GetValueOrDefault(log) is { IsProven: true, IsAssumed: false };

    /// <summary>Names the logs that have turned out to have another branch here.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async ValueTask<MessageFrontier> FindOtherBranchesAsync(
        ImmutableArray<DeliveredEntry> page, Func<DeliveredEntry, LogKey> keyOf,
        CancellationToken stop)
    {
        if (_watched.IsEmpty)
        {
            return MessageFrontier.Empty;
        }

        var delivered = frontiers.Delivered.InLogsOf(_watched);
        var read = page.Where(entry => _watched.Find(keyOf(entry)) is not null)
            .Select(entry => entry.Entry).ToList();
        if (read.Count == 0 && delivered.Equals(_compared))
        {
            return MessageFrontier.Empty;
        }

        var before = _cursor.Seen;
        _cursor = await frontiers.Branches.VerifyAsync(_cursor, read, stop).ConfigureAwait(false);
        _watched = MessageFrontier.OfLogs(
            from anchor in _cursor.Anchors
            where !anchor.Value.IsProven
                && !(delivered.Find(anchor.Key)?.LastSeq >= anchor.Value.Seq)
            select anchor.Key).InLogsOf(_watched);
        _compared = delivered.InLogsOf(_watched);
        return before.WithoutLogsOf(_cursor.Seen);
    }
}
