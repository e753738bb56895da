using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Protects a topic against nodes that were started from an old or copied disk.
/// </summary>
/// <remarks>
/// <para>
/// Such a node cannot always tell that its store is outdated. If it continued its logs, it would
/// sign other entries for slots that peers already hold. That is a fork, which withdraws
/// acknowledged messages. The node could also reuse positions that its readers have already seen.
/// </para>
/// <para>
/// After a start, the node therefore sends the heads of its logs to the peers that can confirm them
/// (<see cref="LogContinuation"/>). A peer confirms them only if it holds nothing newer, and to
/// only one running copy of the node (<see cref="LogConfirmations"/>). The first publish waits up
/// to two seconds for the answers. Without a confirmation, or after any refusal, the node begins
/// new logs, whose slots are unused. If a peer reports or returns entries that the node has lost,
/// the guard reports the rollback, and skips the positions that may have been used, if the store
/// can do that. If a fork happens anyway, the guard sends withdrawn entries back to their author,
/// which publishes them again. See docs/internals/safeguards.md, "Confirming a log".
/// </para>
/// </remarks>
internal sealed class RollbackGuard(
    TopicState topic, LocalAuthor author, LocalLogs own, Delivery delivery, EntryValidator rules,
    ForkDetector forks)
{
    private readonly Did _self = author.Did;
    private readonly GuardingPeers _peers = new(topic);
    private LogConfirmations? _confirmations;
    private LogContinuation? _continuation;
    private bool _isRolledBack;
    private bool _hasSkippedInDoubt;

    public RollbackRisk? Risk { get; set; }

    /// <summary>Whether the stored logs may still be continued or given up.</summary>
    public bool IsUndecided => _continuation is { IsOpen: true };

    public HiddenForks HiddenForks =>
        field ??= new(topic, author, own.Content, rules, forks, _peers);

    private LogConfirmations Confirmations => _confirmations ??= new(topic, _self, _peers);

    /// <summary>Call this method when the node has resumed the incarnation in its store.</summary>
    public void Start(Outbox outbox)
    {
        if (Risk is { IsJoined: false })
        {
            _continuation = new(topic, _self, own, _peers);
            _continuation.Begin(outbox);
        }

        HiddenForks.SearchLogsOf(_self, outbox);
    }

    /// <summary>Whether the step for a signal can judge a peer's logs, or decide on own ones.
    /// </summary>
    public bool MayJudgeAfter(Signal signal, bool isRotating) =>
        signal is Signal.Received { Message: GossipMessage.LogClaim }
        || (signal is Signal.Subscribed peer && _confirmations?.OwesAnswer(peer.Link) == true)
        || (IsUndecided && (isRotating || !own.IsIdle
            || signal is Signal.Called or Signal.PublishKeyLookedUp or Signal.KeepPassed));

    /// <summary>Handles the signals that concern it, and ignores the others.</summary>
    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Subscribed { IsSubscribed: true, GuardingInstance: not null } peer:
                _peers.Add(peer);
                _confirmations?.AnswerIfAsked(peer.Link, outbox);
                _continuation?.Ask(peer, outbox);
                HiddenForks.SearchLogsOf(peer.Did, outbox);
                break;
            case Signal.ForkSearchDue:
                HiddenForks.RepeatSearches(outbox);
                break;
            case Signal.Subscribed { IsSubscribed: false } peer:
                Forget(peer.Link, hasStopped: false);
                break;
            case Signal.PeerDown down:
                Forget(down.Link, down.IsLeaving);
                break;
            case Signal.Received(var link, _, GossipMessage.LogGuard message, var bytes):
                Receive(link, message, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.ReturnEntries(_, var entries):
                ReturnToAuthor(entries, outbox);
                break;
            case Signal.RolledBack:
                SkipPositions(now);
                break;
        }

        FollowReturnedEntries(now, outbox);
    }

    /// <summary>Call this method after entries were admitted, and before they get positions.
    /// </summary>
    public void FollowReturnedEntries(ClockReading now, Outbox outbox)
    {
        if (own.TakeLoss())
        {
            ReportRollback(now, outbox);
        }

        // It looks the same as the one entry that a snapshot lacks, whose position was given out.
        if (topic.Next is { ReturnedEarlyPush: not null, PositionGap: null })
        {
            AddPositionGap(now);
        }
    }

    /// <summary>Whether a publish may be written now; otherwise it waits briefly.</summary>
    public bool AllowsPublish(ClockReading now, Outbox outbox)
    {
        if (_isRolledBack)
        {
            own.DeclineUnrecovered(outbox);
        }

        return _continuation?.TryDecide(now, outbox) != false;
    }

    /// <summary>Prepares a write that cannot wait, such as a revocation with its last slots.
    /// </summary>
    public void PrepareWrite(Outbox outbox) => _continuation?.Decide(outbox);

    private void Receive(Link link, GossipMessage.LogGuard message, ClockReading now, Outbox outbox)
    {
        switch (message)
        {
            case GossipMessage.LogClaim claim:
                Confirmations.Receive(link, claim, outbox);
                break;
            case GossipMessage.LogVerdict(_, var answer):
                if (_continuation?.Receive(link, answer, outbox) == true
                    && answer == ClaimAnswer.Outdated)
                {
                    ReportRollback(now, outbox);
                }

                break;
            case GossipMessage.ReturnedEntries(_, var entries):
                if (IsTrusted(link)
                    && entries.Where(IsOwnForkedEntry).ToImmutableArray() is [_, ..] returned)
                {
                    outbox.Add(new Effect.RepublishReturned(topic.Id, returned));
                }

                break;
            case GossipMessage.ForkEvidence evidence when IsTrusted(link):
                HiddenForks.Prove(evidence, outbox);
                break;
        }
    }

    private bool IsTrusted(Link link) => _peers.Find(link) is { } peer && _peers.IsTrusted(peer);

    private bool IsOwnForkedEntry(Entry entry) => entry.Header.Log.Author == _self
        && topic.Logs.GetValueOrDefault(entry.Header.Log) is { } state
        && entry.Header.Seq >= state.Closure?.Slot
        && entry.Header.Seq < topic.Permissions.RulingOn(state.Log).End
        && rules.RefusalOf(entry) is null && rules.IsSigned(entry);

    private void ReturnToAuthor(ImmutableArray<Entry> entries, Outbox outbox)
    {
        foreach (var peer in _peers.All.Where(peer => peer.Did == entries[0].Header.Log.Author))
        {
            outbox.Send(peer.Link, new GossipMessage.ReturnedEntries(topic.Id, entries));
        }
    }

    private void Forget(Link link, bool hasStopped)
    {
        _confirmations?.Forget(link, hasStopped);
        _continuation?.Forget(link);
        _peers.Remove(link);
    }

    /// <summary>This topic skips at once, before it places the entries that come back.</summary>
    private void ReportRollback(ClockReading now, Outbox outbox)
    {
        if (Risk?.IsLossKnown(topic.Facts) == false)
        {
            SkipPositions(now);
            outbox.Add(new Effect.ReportRollback(topic.Name));
        }
        else if (Risk is not null && topic.Facts.IsLossRevealed)
        {
            // The signal from the topic that noticed it first can arrive after those entries.
            SkipPositions(now);
        }
        else if (Risk is { ContinuesPositions: true } && !_hasSkippedInDoubt)
        {
            // An earlier run knew of the loss, but this disk may be an image from that time.
            _hasSkippedInDoubt = true;
            AddPositionGap(now);
        }
    }

    private void SkipPositions(ClockReading now)
    {
        var hasSkipped = _isRolledBack;
        _isRolledBack = true;
        if (!hasSkipped)
        {
            AddPositionGap(now);
        }
    }

    private void AddPositionGap(ClockReading now)
    {
        if (Risk?.FindGapEnd is { } findEnd)
        {
            var time = DateTimeOffset.FromUnixTimeMilliseconds(now.UnixMilliseconds);
            var used = Math.Max(delivery.Position, delivery.SkippedTo);
            delivery.SkippedTo = findEnd(used, time);
            Invariant.Holds(delivery.SkippedTo > used, "a gap ends at a position that was used");
            topic.Next.PositionGap = new(delivery.Position + 1, delivery.SkippedTo);
        }
    }
}
