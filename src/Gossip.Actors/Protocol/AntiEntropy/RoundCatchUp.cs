using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Tracks whether all that a peer showed in one round is held here, under the same ids. Judged only
/// on what is durable.
/// </summary>
internal sealed class RoundCatchUp(
    TopicState topic,
    PullScheduler pulls,
    Link link,
    RoundId round,
    ImmutableArray<LogDigest> rows)
{
    private readonly SortedDictionary<LogId, LogDigest> _open =
        new(rows.ToDictionary(r => r.Log));

    private readonly HashSet<LogId> _looking = [];
    private readonly HashSet<LogId> _probed = [];
    private readonly HashSet<LogId> _unproven = [];

    public Link Link => link;

    public RoundId Round => round;

    public bool IsDone => _open.Count == 0;

    /// <summary>The logs that still differ.</summary>
    public IReadOnlyCollection<LogId> Open => _open.Keys;

    /// <summary>
    /// Settles what it can of these logs; asks the store for ids that memory does not know.
    /// </summary>
    public void Judge(IEnumerable<LogId> logs)
    {
        foreach (var log in logs)
        {
            if (!_open.TryGetValue(log, out var digest))
            {
                continue;
            }

            AskForDeletedHead(digest);
            if (!topic.Durable.TryGetValue(log, out var mine))
            {
                if (IsRefused(log))
                {
                    SettleRefused(log);
                }
                else if ((_unproven.Contains(log) && digest.Holdings.Last == 0)
                    || HasExpiredHere(digest))
                {
                    _open.Remove(log);
                }
            }
            else if (HoldsAll(mine, digest))
            {
                if (mine.ClosedAt is not null && !digest.IsSameAs(mine)
                    && (IsSameUpToEnd(digest, mine)
                    || topic.IsPolicyLog(log)))
                {
                    SettleRefused(log);
                }
                else
                {
                    Judge(digest, mine);
                }
            }
        }
    }

    /// <summary>Stops waiting for a log.</summary>
    public void Settle(LogId log) => _open.Remove(log);

    /// <summary>Stops waiting for these logs to end here where they end at the peer.</summary>
    public void IgnoreEndsOf(IReadOnlyCollection<LogId> logs) =>
        Judge([.. logs.Where(log => _open.ContainsKey(log) && _unproven.Add(log))]);

    /// <summary>
    /// Requests the header that proves how far a deleted log went. The gaps below held entries are
    /// searched for first; a later round asks for the header.
    /// </summary>
    private void AskForDeletedHead(LogDigest digest)
    {
        var (log, head) = (digest.Log, digest.Holdings.Head);
        var held = topic.Logs.GetValueOrDefault(log)?.Holdings ?? Holdings.None;
        if (digest.IsDeleted && topic.Name.IsPublic && held.Islands.IsEmpty && held.Head < head
            && _probed.Add(log))
        {
            pulls.ProbeIslands(link, log, IntervalSet.Of(new SeqRange(head, head)));
        }
    }

    private void Judge(LogDigest digest, LogDigest mine)
    {
        // Two nodes that have both deleted a log cannot prove a fork in it.
        if (digest.IsSameAs(mine) || (digest.IsDeleted && mine.IsDeleted))
        {
            _open.Remove(digest.Log);
            return;
        }

        // A digest names no ids above gaps: the last header of each range stands for it.
        if (!digest.Holdings.Islands.IsEmpty && _probed.Add(digest.Log))
        {
            pulls.ProbeIslands(link, digest.Log, digest.Holdings.Islands.Within(1, mine.End - 1));
        }

        var isSameExtent =
            digest.Holdings.Equals(mine.Holdings) && digest.ClosedAt == mine.ClosedAt;
        var seq = digest.Holdings.Head;
        if (seq < Math.Max(1, mine.Holdings.Floor) || seq >= mine.End)
        {
            if (!isSameExtent)
            {
                _open.Remove(digest.Log);
            }
        }
        else if (seq == mine.Holdings.Head && digest.HasHeadId(mine.HeadIdPrefix))
        {
            // The same heads and extents, and yet another digest: the fork is above a gap.
            pulls.Agree(link, digest.Log, seq);
            if (!isSameExtent)
            {
                _open.Remove(digest.Log);
            }
        }
        else if (_looking.Add(digest.Log))
        {
            // Asked once. If the ids differ, the closure that follows settles the log.
            var claim = new LookupReason.OfClaim(link, digest);
            if (!topic.Lookups.TryAdd(new(topic.Id, digest.Log, new SeqRange(seq, seq), claim)))
            {
                _looking.Remove(digest.Log);
            }
        }
    }

    /// <summary>
    /// Settles the log when the ids are the same; else bisects the fork, and the log stays open.
    /// Asked once: a peer that claims what it does not serve gets no second probe before its next
    /// round.
    /// </summary>
    public void Confirm(LogId log, long seq, bool isSame)
    {
        if (!_open.TryGetValue(log, out var digest) || digest.Holdings.Head != seq)
        {
            return;
        }

        if (isSame)
        {
            pulls.Agree(link, log, seq);
            _open.Remove(log);
        }
        else
        {
            pulls.Probe(link, log, seq);
        }
    }

    /// <summary>
    /// Settles a log that is closed or refused here. The peer may know of revocations or rotations
    /// past its end, so its proof is requested.
    /// </summary>
    private void SettleRefused(LogId log)
    {
        if (topic.IsPolicyLog(log) || topic.Permissions.KeepsRotationsOf(log))
        {
            pulls.AskProof(link, log);
        }

        _open.Remove(log);
    }

    /// <summary>
    /// True when the policy revokes the whole log; or does not admit it, although all that the peer
    /// showed of the policy is held.
    /// </summary>
    private bool IsRefused(LogId log)
    {
        var permission = topic.Permissions.RulingOn(log);
        return permission.End <= 1
            || (permission.PermissionState == PermissionState.Unknown
                && !_open.Keys.Any(l => topic.IsPolicyLog(l)));
    }

    /// <summary>
    /// True when both hold the same up to the end, apart from floors: what differs lies past it.
    /// </summary>
    private static bool IsSameUpToEnd(LogDigest digest, LogDigest mine) =>
        digest.ClosedAt == mine.ClosedAt
        && digest.HasHeadId(mine.HeadIdPrefix)
        && digest.Holdings.Head == mine.Holdings.Head
        && digest.Holdings.Islands.IsEmpty
        && mine.Holdings.Islands.IsEmpty;

    /// <summary>A log of a memory topic has no digest once its last entry has expired.</summary>
    private bool HasExpiredHere(LogDigest theirs) => topic.Name.IsInMemory
        && (topic.Logs.GetValueOrDefault(theirs.Log) ?? new(theirs.Log)) is var mine
        && theirs.Holdings.Beyond(mine.Holdings).Within(1, mine.End - 1).IsEmpty;

    private bool HoldsAll(LogDigest mine, LogDigest theirs) =>
        (mine.End <= theirs.End || _unproven.Contains(mine.Log))
        && theirs.Holdings.Beyond(mine.Holdings).Within(1, mine.End - 1).IsEmpty;
}
