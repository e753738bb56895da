namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Finds forks that no two headers prove, because the beginning of one branch is deleted
/// everywhere. The nodes that have deleted those slots would never deliver the other branch.
/// </summary>
/// <remarks>
/// The times in a log do not fall, so an entry that is dated after one in a higher slot belongs to
/// another branch. A holder looks for the first such entry below each gap that it has given up, and
/// below each closure. It shows both headers to the author, which signs a second header for the
/// lower slot. That is an ordinary proof for every release. The search reads stored headers, so
/// either node may restart, and the author need not hold any part of the log.
/// </remarks>
internal sealed class HiddenForks(
    TopicState topic, LocalAuthor author, LogWriter writer, EntryValidator rules,
    ForkDetector forks, GuardingPeers peers)
{
    /// <summary>Evidence gets no answer, and a busy or newly connected peer can drop it.</summary>
    private static readonly TimeSpan FirstRepeatWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RepeatWaitMax = TimeSpan.FromMinutes(10);

    /// <summary>A longer step back comes from a clock that was not set, as after a boot.</summary>
    private static readonly TimeSpan StepBackMax = TimeSpan.FromDays(365);

    private readonly SortedSet<LogId> _toRepeat = [];
    private int _repeats;

    public void SearchLogsOf(Did did, Outbox outbox)
    {
        _repeats = 0;
        var logs = topic.Logs.NotPacked.Select(state => state.Log);
        Search(logs.Where(log => log.Author == did), outbox);
    }

    public void SearchChangedLogs(PendingCommit stored, Outbox outbox)
    {
        if (stored.Closed.Count > 0 || stored.Bounds.Exists(change => change.Lost > 0))
        {
            Search(stored.Logs.Select(record => record.Log), outbox);
        }
    }

    public void RepeatSearches(Outbox outbox)
    {
        _repeats++;
        Search(_toRepeat, outbox);
        _toRepeat.Clear();
    }

    /// <summary>Takes the header that the search has asked for, and does the next step.</summary>
    public void Continue(
        Signal.HeadersLookedUp found, LookupReason.OfHiddenFork search, Outbox outbox)
    {
        var header = found.Headers.FirstOrDefault();
        if (search.Higher is not { } higher)
        {
            Begin(search.Slots, header, outbox);
            return;
        }

        var (slots, slot) = (search.Slots, NextSlotOf(search));
        var isDatedLater = header is not null && IsReversed(header.Header, higher.Header);
        if ((isDatedLater ? header : search.Lower) is not { } lower)
        {
            return;
        }

        var (first, last) = isDatedLater ? (slots.First, slot - 1) : (slot + 1, slots.Last);
        if (first <= last)
        {
            Bisect(found.Log, new(new(first, last), higher, lower), outbox);
        }
        else
        {
            ShowToAuthor(new(topic.Id, lower, higher), outbox);
        }
    }

    /// <summary>Closes a log of this node at the lower header, if the evidence is valid.</summary>
    public void Prove(GossipMessage.ForkEvidence evidence, Outbox outbox)
    {
        var (_, lower, higher) = evidence;
        if (!IsValid(lower, higher))
        {
            outbox.Refuse(RefusalCode.ProofInvalid,
                $"{lower.Header.Dot}: the headers show no fork in a log of this node");
            return;
        }

        // Times can fall in the logs of earlier releases, so a log that is whole here stays open.
        var log = lower.Header.Log;
        var isWhole = topic.Logs.GetValueOrDefault(log) is { Lost.IsEmpty: true } state
            && state.Holdings.Head >= higher.Header.Seq;
        if (isWhole || topic.Permissions.RulingOn(log).PermissionState != PermissionState.Admitted)
        {
            return;
        }

        // The other branch's time lets a node that holds more continue the search.
        var second = lower.Header with { Time = higher.Header.Time };
        var signed = Entry.Sign(second, Array.Empty<byte>(), author.Signer).SignedHeader;
        forks.Examine(new(lower, signed), outbox);
    }

    /// <summary>The end of a log can have any time, because it cannot move to a new log.</summary>
    private static bool IsReversed(Header lower, Header higher) =>
        lower.Log == higher.Log && lower.Seq < higher.Seq && !higher.IsEnd
        && lower.Time > higher.Time && lower.Time - higher.Time <= StepBackMax.TotalMilliseconds;

    private bool IsValid(SignedHeader lower, SignedHeader higher) =>
        IsReversed(lower.Header, higher.Header)
        && !lower.Header.IsPolicy && lower.Header.Log.Author == author.Did
        && rules.RefusalOf(lower) is null && rules.RefusalOf(higher) is null
        && rules.IsSigned(lower) && rules.IsSigned(higher);

    private void Search(IEnumerable<LogId> logs, Outbox outbox)
    {
        // A memory topic never continues a log, and a policy log is never deleted.
        foreach (var log in logs.Where(_ => !topic.Name.IsInMemory))
        {
            if (topic.Logs.TryGetValue(log, out var state) && !topic.IsPolicyLog(log)
                && (log.Author == author.Did || FindSessionsOf(log.Author).Any()))
            {
                Search(state, outbox);
            }
        }
    }

    private void Search(LogState state, Outbox outbox)
    {
        var held = state.Held;
        foreach (var slots in held.Where(slots => state.Lost.Contains(slots.Last + 1)))
        {
            // If nothing follows the gap, the store has the header of the log's deleted head.
            var above = state.Lost.NextOutside(slots.Last + 1);
            var slot = state.Holds(above) ? above : above - 1;
            topic.LookUp(state.Log, new(slot, slot), new LookupReason.OfHiddenFork(slots), outbox);
        }

        if (state.Closure?.Proof is not { IsEnd: false, First: var one, Second: var other })
        {
            return;
        }

        // The author still has its first header of this run if that entry is deleted everywhere.
        var older = one.Header.Time < other.Header.Time ? one : other;
        if (writer.First is { } first && IsValid(first, older))
        {
            Prove(new(topic.Id, first, older), outbox);
        }

        if (!held.IsEmpty)
        {
            Begin(held[^1], older, outbox);
        }
    }

    private void Begin(SeqRange slots, SignedHeader? higher, Outbox outbox)
    {
        if (higher is not null)
        {
            Bisect(higher.Header.Log, new(slots, higher), outbox);
        }
    }

    private void Bisect(LogId log, LookupReason.OfHiddenFork search, Outbox outbox)
    {
        var slot = NextSlotOf(search);
        topic.LookUp(log, new(slot, slot), search, outbox);
    }

    /// <summary>The last slot comes first, because it usually rules out a fork.</summary>
    private static long NextSlotOf(LookupReason.OfHiddenFork search) =>
        search.Lower is null ? search.Slots.Last : (search.Slots.First + search.Slots.Last) / 2;

    private void ShowToAuthor(GossipMessage.ForkEvidence evidence, Outbox outbox)
    {
        var log = evidence.Lower.Header.Log;
        if (log.Author == author.Did)
        {
            Prove(evidence, outbox);
            return;
        }

        foreach (var peer in FindSessionsOf(log.Author))
        {
            outbox.Send(peer.Link, evidence);
        }

        if (_toRepeat.Add(log) && _toRepeat.Count == 1)
        {
            var wait = Backoff.Delay(FirstRepeatWait, _repeats, RepeatWaitMax);
            outbox.After(wait, new Signal.ForkSearchDue(topic.Id));
        }
    }

    private IEnumerable<Signal.Subscribed> FindSessionsOf(Did did) =>
        peers.All.Where(peer => peer.Did == did);
}
