namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>Compares the anchors of cursors with the entries that this node has.</summary>
internal sealed class LogBranches(
    StoreAccess storage, DeliveryWatermarks watermarks, NodeFacts facts, TopicId topic,
    NodeClock clock, Did self)
{
    /// <summary>A folded cursor names only the newest logs, and fewer than these.</summary>
    private const int NewestLogs = 64;

    private const int PageHeaders = 256;

    private enum Branch
    {
        Unknown,
        Same,
        Other,
    }

    private TopicLogs Logs => facts.LogsOf(topic);

    /// <summary>Whether a clock that is ahead may have written a time.</summary>
    public bool MayBeAhead(long time) => time > clock.Judge().ExpiredBy + ClockJudge.Tolerance;

    /// <summary>
    /// Whether an entry may belong to another branch than an anchor. In an earlier slot, only the
    /// times show that, so a known error of a clock counts in favor of repeating. A slow clock
    /// counts only at the author, because any other node may just have been frozen.
    /// </summary>
    public bool MayHaveReplaced(LogId log, LogAnchor entry, LogAnchor anchor) =>
        anchor.IsContradictedBy(entry)
        || anchor.MayBeOlderThan(entry, clock.Now.UnixMilliseconds)
        || (entry.Seq < anchor.Seq && log.Author == self && HasSeenSlowClock());

    /// <summary>Adds the anchors that a reader's start lacks, from this node's entries.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<CursorContent.Portable> AnchorAsync(
        CursorContent.Portable start, bool isAssumed, CancellationToken stop)
    {
        var lacking = FindNamed(start.Seen).Logs.Where(log => start.AnchorOf(log) is null).ToList();
        if (lacking.Count == 0)
        {
            return start;
        }

        var ids = ListLogs(facts.DeliveryOf(topic));
        var anchors = start.Anchors.ToBuilder();
        foreach (var log in lacking.Where(log => ids.ContainsKey(log.Log)))
        {
            var last = new Dot(ids[log.Log], log.LastSeq);
            if (await ReadAnchorAsync(last, stop).ConfigureAwait(false) is { } anchor)
            {
                anchors[log.Log] =
                    anchor with { IsAssumed = isAssumed, WasAhead = MayBeAhead(anchor.Time) };
            }
        }

        return start with { Anchors = anchors.ToImmutable() };
    }

    /// <summary>
    /// Removes from a cursor the logs of which this node has another branch, because the cursor
    /// cannot tell where the branches part. It marks the anchors that this node has as proven.
    /// </summary>
    /// <param name="cursor">The cursor.</param>
    /// <param name="page">Entries that a reader has read; the node's facts may not show them yet.
    /// </param>
    /// <param name="stop">Cancels the reads.</param>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public async Task<CursorContent.Portable> VerifyAsync(
        CursorContent.Portable cursor, IEnumerable<Entry> page, CancellationToken stop)
    {
        var unproven = cursor.Anchors.Where(anchor => !anchor.Value.IsProven).ToList();
        if (unproven.Count == 0)
        {
            return cursor;
        }

        var delivery = facts.DeliveryOf(topic);
        var ids = ListLogs(delivery);
        var read = page.ToLookup(entry => Logs.KeyOf(entry.Header.Log), entry => entry.Dot);
        var past = Logs.PastOf(delivery);
        var proven = cursor.Anchors.ToBuilder();
        var others = new List<LogKey>();
        foreach (var (key, anchor) in unproven)
        {
            if ((ids.GetValueOrDefault(key) ?? read[key].FirstOrDefault().Log) is not { } log)
            {
                continue;
            }

            var delivered = IntervalSet.Of(read[key].Select(dot => new SeqRange(dot.Seq, dot.Seq))
                .Concat(past.Find(key)?.Ranges.Select(range => range.Entries) ?? []));
            var branch = await CompareAsync(log, anchor, delivered, stop).ConfigureAwait(false);
            proven[key] = anchor with { IsProven = branch == Branch.Same };
            if (branch == Branch.Other)
            {
                others.Add(key);
            }
        }

        return (cursor with { Anchors = proven.ToImmutable() })
            .WithoutLogsOf(MessageFrontier.OfLogs(others));
    }

    private async Task<Branch> CompareAsync(
        LogId log, LogAnchor anchor, IntervalSet delivered, CancellationToken stop)
    {
        var held = await ReadAnchorAsync(new(log, anchor.Seq), stop).ConfigureAwait(false);
        if (held is { } entry && anchor.IsAt(entry)
            && await IsChainedAsync(log, anchor.Seq, delivered, stop).ConfigureAwait(false))
        {
            return Branch.Same;
        }

        // The entry may be deleted or lost here, but the next one names it.
        if (held is null && anchor.Check is { } check && delivered.Contains(anchor.Seq + 1)
            && await ReadHeaderAsync(new(log, anchor.Seq + 1), stop).ConfigureAwait(false)
                is { } next)
        {
            return LogAnchor.CheckOf(next.Header.Prev) == check ? Branch.Same : Branch.Other;
        }

        // Another branch matters only if it is delivered. A withdrawn one comes again as copies.
        var last = delivered.Within(1, anchor.Seq).Last;
        return last > 0
            && await ReadAnchorAsync(new(log, last), stop).ConfigureAwait(false) is { } newest
            && MayHaveReplaced(log, newest, anchor)
            ? Branch.Other
            : Branch.Unknown;
    }

    /// <summary>
    /// Whether the store has every entry from the delivered ones up to a slot. Before it finds a
    /// fork, a node can store the end of the other branch behind a gap.
    /// </summary>
    private async Task<bool> IsChainedAsync(
        LogId log, long seq, IntervalSet delivered, CancellationToken stop)
    {
        for (var next = delivered.Within(1, seq).Last + 1; next <= seq;)
        {
            var slots = new SeqRange(next, Math.Min(seq, next + PageHeaders - 1));
            var page = await storage
                .AskAsync(store => store.ReadHeadersAsync(topic, log, slots, PageHeaders, stop))
                .ConfigureAwait(false);
            if (page.IsEmpty || page[^1].Header.Seq != next + page.Length - 1)
            {
                return false;
            }

            next += page.Length;
        }

        return true;
    }

    private bool HasSeenSlowClock()
    {
        var earliest = clock.ReadRecentClocks(TimeSpan.MaxValue).Min();
        return !ClockJudge.Agree(earliest, clock.Now.UnixMilliseconds);
    }

    private MessageFrontier FindNamed(MessageFrontier seen)
    {
        if (seen.LogCount <= CursorFormat.LogsMax)
        {
            return seen;
        }

        var old = Logs.LastHeads.Heads.Select(head => head.Log)
            .Where(log => seen.Find(log) is not null).SkipLast(NewestLogs);
        return seen.WithoutLogsOf(MessageFrontier.OfLogs(old));
    }

    /// <summary>A log that was withdrawn entirely is not in the clock.</summary>
    private Dictionary<LogKey, LogId> ListLogs(StatusView.Delivery? delivery) => delivery is null
        ? []
        : delivery.Clock.Components.Keys.Union(delivery.Closures.Select(closure => closure.Log))
            .ToDictionary(Logs.KeyOf);

    /// <summary>Most readers ask for the head of a log, so the last answer is kept.</summary>
    private async Task<LogAnchor?> ReadAnchorAsync(Dot dot, CancellationToken stop)
    {
        var version = (watermarks.DisturbancesOf(topic), watermarks.LossesOf(topic));
        if (Logs.Anchors.TryGetValue(dot.Log, out var kept)
            && kept.Anchor.Seq == dot.Seq && kept.Version == version)
        {
            return kept.Anchor;
        }

        if (await ReadHeaderAsync(dot, stop).ConfigureAwait(false) is not { } header)
        {
            return null;
        }

        var anchor = LogAnchor.Of(header);
        Logs.Anchors[dot.Log] = (anchor, version);
        return anchor;
    }

    private Task<SignedHeader?> ReadHeaderAsync(Dot dot, CancellationToken stop) =>
        storage.AskAsync(store => Logs.FindHeaderAsync(store, dot, stop));
}
