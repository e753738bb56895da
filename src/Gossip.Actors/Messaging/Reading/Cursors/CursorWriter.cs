using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Writes the cursors of one reader. If the logs are too many to name, it folds the old ones once,
/// and each cursor then adds only what the reader has passed since. Thread-safe.
/// </summary>
/// <param name="topic">The topic that the cursors are bound to.</param>
/// <param name="store">The id of this node's order of delivery.</param>
/// <param name="frontiers">Knows the heads of the logs, and which logs are gone.</param>
/// <param name="time">Recognizes times in the future.</param>
internal sealed class CursorWriter(
    TopicId topic, string store, TopicFrontiers frontiers, TimeProvider time)
{
    /// <summary>The newest logs keep their names, because they are likely to grow.</summary>
    private const int RecentLogs = 16;

    /// <summary>When more logs have changed, they are folded again.</summary>
    private const int ChangedLogsMax = 24;

    /// <summary>Leaves room for the changed logs and the fixed parts of a cursor.</summary>
    private const int FoldBytesMax = CursorFormat.BytesMax - (ChangedLogsMax * 29) - 64;

    private volatile Fold? _last;

    /// <summary>
    /// The logs that were deleted entirely before this node could get them, once a cursor has had
    /// no room. They have no head here by which to fold them, so they are left out.
    /// </summary>
    private volatile MessageFrontier _gone = MessageFrontier.Empty;

    /// <summary>Whether the topic is in memory, so that every cursor needs its place.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Without an offset, the cursor's place is valid nowhere.</summary>
    public string Write(CursorContent.Portable passed, MessageOffset? offset, PlaceAnchor? last)
    {
        // A memory topic begins new logs at each start, so its logs have no branches.
        var anchors = IsInMemory ? [] : passed.Anchors;
        var place = new CursorContent.Local(offset is null ? "" : store, offset ?? default)
        {
            Anchor = IsInMemory ? null : last,
        };
        if (TryWriteWithout(_gone) is { } cursor)
        {
            return cursor;
        }

        _gone = frontiers.Missing.WithoutLogsOf(frontiers.Delivered);
        return TryWriteWithout(_gone) ?? CursorFormat.Encode(topic, place);

        string? TryWriteWithout(MessageFrontier gone) => TryWrite(
            new(passed.Seen.Except(gone), passed.Reported.Except(gone)) { Anchors = anchors },
            place);
    }

    /// <summary>Returns a cursor that every node understands; null if it has no room.</summary>
    private string? TryWrite(CursorContent.Portable all, CursorContent.Local place)
    {
        if (all.Seen.LogCount <= CursorFormat.LogsMax
            && TryName(all with { Reported = all.Reported.Beyond(all.Seen) }, place) is { } plain)
        {
            return plain;
        }

        var heads = frontiers.Logs.LastHeads;
        if (_last is { } last && ReferenceEquals(last.Heads, heads) && last.IsCloseTo(all))
        {
            // A new fold helps only if it is the later changes that have no room.
            var cursor = TryExtend(last, all, place);
            if (cursor is not null || TryExtend(last, last.All, place) is null)
            {
                return cursor;
            }
        }

        var fold = _last = FoldOldLogs(heads, all);
        return TryExtend(fold, all, place);
    }

    /// <summary>Adds what the reader has passed since its logs were folded.</summary>
    private string? TryExtend(Fold fold, CursorContent.Portable all, CursorContent.Local place)
    {
        var reported = fold.Named.Reported.Union(all.Reported.Except(fold.All.Reported));
        var named = all with
        {
            Seen = fold.Named.Seen.Union(all.Seen.Except(fold.All.Seen)),
            Reported = reported.Beyond(all.Seen),
        };
        return fold.Bytes is null
            ? null
            : CursorFormat.TryEncodeFolded(topic, named, fold.Bytes, place, fold.IsPartial);
    }

    private string? TryName(CursorContent.Portable all, CursorContent.Local place) => IsInMemory
        ? CursorFormat.TryEncodePlaced(topic, new(all, place, frontiers.Node))
        : CursorFormat.TryEncode(topic, all);

    private static ImmutableArray<LogHead> ChooseOld(
        ImmutableArray<LogHead> heads, CursorContent.Portable all)
    {
        var newest = Enumerable.Reverse(heads)
            .Where(head => (all.Seen.Find(head.Log) ?? all.Reported.Find(head.Log)) is not null)
            .ElementAtOrDefault(RecentLogs);
        return [.. heads.TakeWhile(head => head.Time <= newest?.Time)];
    }

    private Fold FoldOldLogs(HeadList heads, CursorContent.Portable all)
    {
        var reported = all.Reported.Beyond(all.Seen);
        var old = ChooseOld(heads.Heads, all);
        var keys = old.Select(head => head.Log).ToHashSet();

        // A head shows no branch beyond itself, so a log in which the reader is further is named.
        keys.ExceptWith(old.Where(head => all.Anchors.GetValueOrDefault(head.Log).Seq > head.Seq)
            .TakeLast(RecentLogs).Select(head => head.Log));
        var named = all with
        {
            Seen = new([.. all.Seen.Logs.Where(log => !keys.Contains(log.Log))]),
            Reported = new([.. reported.Logs.Where(log => !keys.Contains(log.Log))]),
        };
        if (old.IsEmpty)
        {
            return new(heads, all, named, Bytes: null, IsPartial: false);
        }

        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var newest = heads.Heads.LastOrDefault(head => head.Time <= now)?.Time ?? 0;
        var bytes = FoldedLogs.TryEncode(old, newest, all.Seen, reported);
        var namedBytes = FrontierFormat.Encode(named.Seen).Length
            + FrontierFormat.Encode(named.Reported).Length
            + AnchorFormat.Encode(named, null).Length;
        if (bytes?.Length + namedBytes <= FoldBytesMax)
        {
            return new(heads, all, named, bytes, IsPartial: false);
        }

        // Most gaps come from retention, which has also deleted what lies before them.
        var ends = MessageFrontier.Of(all.Seen.Logs.Select(log => log.Ranges.Last()));
        bytes = FoldedLogs.TryEncode(old, newest, ends, MessageFrontier.Empty);
        return new(heads, all, named, bytes, IsPartial: true);
    }

    /// <summary>All that a reader had passed at some point, as named and folded logs.</summary>
    private sealed record Fold(
        HeadList Heads, CursorContent.Portable All, CursorContent.Portable Named, byte[]? Bytes,
        bool IsPartial)
    {
        /// <summary>The cursor of an earlier message may be asked for after a later one.</summary>
        public bool IsCloseTo(CursorContent.Portable later) =>
            All.Seen.Except(later.Seen).IsEmpty && All.Reported.Except(later.Reported).IsEmpty
            && later.Seen.Except(All.Seen).LogCount + later.Reported.Except(All.Reported).LogCount
                <= ChangedLogsMax;
    }
}
