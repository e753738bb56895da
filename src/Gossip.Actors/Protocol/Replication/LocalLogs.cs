using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// The logs that this node writes in this topic: one of entries, and one of policy if it may write
/// that. Both have one incarnation, and each the invitation that the policy gives it now.
/// </summary>
internal sealed class LocalLogs(
    TopicState topic, LocalAuthor author, PublishDeduplication deduplication)
{
    private ulong _incarnation = author.Draw();
    private ulong? _stored;
    private InterruptedLogs _interrupted = new([], stored: null);
    private bool _hasLoss;
    private bool _pushesEarly;
    private bool _isStopping;

    /// <summary>
    /// Whether this node was told to take over. It then writes policy as successor, even while it
    /// may do more as a delegate.
    /// </summary>
    private bool _takesOver;

    /// <summary>Writes what users publish.</summary>
    public LogWriter Content { get; } = new(topic, author, isPolicy: false);

    /// <summary>Writes changes of the topic's policy.</summary>
    public LogWriter Policy { get; } = new(topic, author, isPolicy: true);

    public bool HasWork => Content.HasWork || Policy.HasWork;

    public bool IsIdle => Content.IsIdle && Policy.IsIdle;

    public ulong Incarnation => _incarnation;

    /// <summary>
    /// The heads of the logs whose <see cref="EarlyPushMark"/> the store had at this start. A peer
    /// may hold one more entry of each.
    /// </summary>
    public ImmutableArray<LastSlot> Marked { get; private set; } = [];

    /// <summary>Whether the store has the <see cref="EarlyPushMark"/> of the present logs.
    /// </summary>
    public bool IsMarkStored => _stored == EarlyPushMark.Of(_incarnation);

    /// <summary>The number that the store should remember.</summary>
    private ulong ToStore => _pushesEarly ? EarlyPushMark.Of(_incarnation) : _incarnation;

    public bool IsOurs(LogId log) => log == Content.Log || log == Policy.Log;

    /// <summary>Whether this node would write the log if the policy gave it that invitation.
    /// </summary>
    public bool MayBecomeOurs(LogId log) =>
        log.Incarnation == _incarnation && log.Author.Equals(author.Did);

    /// <summary>
    /// Continues under the incarnation that the store remembers, if that is safe.
    /// </summary>
    public void Resume(ulong? incarnation, Outbox outbox)
    {
        var fresh = _incarnation;
        (_incarnation, _stored) = (incarnation ?? fresh, incarnation);
        ImmutableArray<LastSlot> heads =
        [
            .. from log in topic.Logs.Keys
               where log.Author == author.Did
               select new LastSlot(log, topic.Logs[log].Holdings.Last),
        ];
        _interrupted = new(heads, incarnation);
        Marked = [.. heads.Where(head => EarlyPushMark.IsOf(head.Log, incarnation))];
        if (!CanGoOn || !Marked.IsEmpty || _interrupted.DependsOnStoredNumber)
        {
            _incarnation = _interrupted.Tag(fresh);
        }

        Open(outbox);
    }

    /// <summary>
    /// Applies a changed policy. A log that is closed, or has a gap, is not continued: what comes
    /// next is written under a new incarnation.
    /// </summary>
    public void Follow(Outbox outbox)
    {
        if (!CanGoOn)
        {
            _incarnation = DrawIncarnation();
        }

        Open(outbox);
    }

    /// <summary>
    /// Gives the logs up: another process wrote one too, or the store is a copy. What comes next is
    /// written under a new incarnation, so no number is ever used twice.
    /// </summary>
    public void Renounce(Outbox outbox)
    {
        ChangeIncarnation(outbox);
        outbox.Count(Counter.IncarnationsBegun);
    }

    public void ChangeIncarnation(Outbox outbox)
    {
        _incarnation = DrawIncarnation();
        Open(outbox);
    }

    /// <summary>
    /// Keeps the times in a log from falling, which would look like another branch. Returns false
    /// while messages must wait, because the entries of one change of policy must stay in one log.
    /// </summary>
    public bool TryKeepTimesRising(ClockReading now, Outbox outbox)
    {
        if (Content.WouldGoBackAt(now) && Policy.IsIdle)
        {
            ChangeIncarnation(outbox);
        }

        return !Content.WouldGoBackAt(now);
    }

    /// <summary>
    /// Notes an entry from a peer that this node lacks, and stores its publish keys if this node
    /// wrote it.
    /// </summary>
    public void Recover(Entry entry)
    {
        if (!entry.Header.Log.Author.Equals(author.Did))
        {
            return;
        }

        // An early push has no key to recover, and its return is no sign of a restored disk.
        if (entry.Header is { IsPolicy: false, KeyMarks.IsEmpty: true }
            && _interrupted.MayHavePushed(entry.Dot))
        {
            topic.Next.ReturnedEarlyPush = entry.Dot;
            return;
        }

        // A closure can make a node fetch entries again that retention had deleted.
        var state = topic.Logs.GetValueOrDefault(entry.Header.Log);
        _hasLoss |=
            state is null || (state.ClosedAt is null && entry.Header.Seq > state.Holdings.Last);
        if (!entry.Header.KeyMarks.IsEmpty)
        {
            topic.Next.RecoveredKeys.AddRange(PublishKeyMarks.KeysIn(entry));
        }
    }

    /// <summary>Whether own entries have come back from a peer since the last call.</summary>
    public bool TakeLoss()
    {
        var hasLoss = _hasLoss;
        _hasLoss = false;
        return hasLoss;
    }

    /// <summary>Takes the head of an own log, read back; false for other headers.</summary>
    public bool Take(Signal.HeadersLoaded loaded)
    {
        var writer = loaded.Log == Content.Log ? Content
            : loaded.Log == Policy.Log ? Policy
            : null;
        if (writer is null or { IsReady: true })
        {
            return false;
        }

        writer.Take(loaded.Headers.Single());
        return true;
    }

    /// <summary>Takes the incarnation for the next commit; null when the store knows it.</summary>
    public ulong? TakeUnstored()
    {
        var unstored = _stored == ToStore ? (ulong?)null : ToStore;
        _stored = ToStore;
        return unstored;
    }

    /// <summary>
    /// Returns whether the store has the <see cref="EarlyPushMark"/>. If not, the next commit
    /// stores it. Call this method only while no commit is running.
    /// </summary>
    public bool TryBeginEarlyPush()
    {
        _pushesEarly = !_isStopping;
        return _pushesEarly && _stored == ToStore;
    }

    /// <summary>Ends early pushes. Returns whether a commit must remove the mark.</summary>
    public bool EndEarlyPushes()
    {
        var isMarked = _pushesEarly;
        (_pushesEarly, _isStopping) = (false, true);
        return isMarked;
    }

    /// <summary>Writes the changes of policy that a user asks for, or declines them.</summary>
    public void Govern(Signal.Govern asked, Outbox outbox)
    {
        var (changes, code, reason) = PolicyCommands.Of(asked.Wish, author.Did, topic);
        if (changes.IsEmpty)
        {
            outbox.Add(code is null
                ? new Effect.Acknowledge(asked.Call, [])
                : new Effect.Decline(asked.Call, code, reason));
            return;
        }

        if (asked.Wish is PolicyCommand.TakeOver)
        {
            _takesOver = true;
            Follow(outbox);
        }

        foreach (var change in changes is [PolicyChange.NewTerms terms] ? Repeat(terms) : changes)
        {
            Policy.Enqueue(PublishOf(change, asked.Call));
        }
    }

    /// <summary>Returns the publishes whose keys were looked up before a loss was known.</summary>
    public void DeclineUnrecovered(Outbox outbox)
    {
        foreach (var publish in Content.TakeAll())
        {
            if (publish is { Key: not null, FollowsRecovery: false })
            {
                deduplication.Decline(
                    publish, PublishDeduplication.RecoveryNeeded,
                    "The node must first recover its publish keys.", outbox);
            }
            else
            {
                Content.Enqueue(publish);
            }
        }
    }

    /// <summary>
    /// Signs a replaced owner's revocation of a successor; null for any other command, and for one
    /// that <see cref="Govern"/> declines. The take-over has ended the owner's policy logs, so the
    /// entry begins a new one, which counts only once the entry has voided the take-over.
    /// </summary>
    public (Entry Entry, ImmutableArray<Signal.Publish> Publishes)? SignAsReplaced(
        Signal.Govern asked, ClockReading now, Outbox outbox)
    {
        if (PolicyCommands.ReplacedDelegationFor(asked.Wish, author.Did, topic.Permissions)
                is not { } delegation
            || PolicyCommands.Of(asked.Wish, author.Did, topic).Changes is not [var revocation])
        {
            return null;
        }

        Renounce(outbox);
        var writer = new LogWriter(topic, author, isPolicy: true);
        writer.Open(new(author.Did, _incarnation, delegation.Invitation), outbox);
        writer.Enqueue(PublishOf(revocation, asked.Call));
        return writer.Write(past: null, now, outbox);
    }

    /// <summary>
    /// Erases an entry's payloads at a user's request, by a signed entry of this node.
    /// </summary>
    public void Erase(Signal.Erase asked, Outbox outbox)
    {
        var (_, call, dot, entry) = asked;
        if (topic.Name.IsInMemory)
        {
            outbox.Add(new Effect.Decline(
                call, "topic-in-memory",
                $"'{topic.Name}' is a memory topic, which cannot remember an erasure. Its messages "
                + "expire by themselves, and a purge deletes them sooner."));
            return;
        }

        var erasure = asked.Signed
            ?? Erasure.Sign(dot, entry, asked.Part, author.Did, author.Signer);
        if (topic.Policy.Allows(erasure))
        {
            Content.Enqueue(new(topic.Id, call, [new Payload(erasure.Encode())]) { Erases = true });
            return;
        }

        outbox.Add(new Effect.Decline(
            call, "erase-refused",
            $"The author is {dot.Log.Author}. " + (erasure.IsPartial
                ? "Only the author can erase a message that shares its entry with others."
                : topic.Name.IsPublic ? "Only the author of an entry can erase it."
                : "Only the author of an entry or the topic's owner can erase it.")));
    }

    /// <summary>
    /// Writes an entry without messages if the log's last one is older than a time and all that is
    /// left, so that retention can delete it too. The entry is an empty list of erasures. An end
    /// would also do, but a quiet topic would then get a new log for each message.
    /// </summary>
    public void ReleaseLastMessage(long writtenBefore)
    {
        if (Content is { EndsWithMessages: true, IsIdle: true, Log: { } log }
            && Content.Time < writtenBefore && topic.Logs.GetValueOrDefault(log)?.Held.Slots == 1)
        {
            var nothing = new Payload(ReadOnlyMemory<byte>.Empty);
            Content.Enqueue(new(topic.Id, CallId.None, [nothing]) { Erases = true });
        }
    }

    /// <summary>
    /// Answers publishes that need no entry: the policy does not allow them, or they end a log that
    /// nothing was written to. False when there are none.
    /// </summary>
    public bool Answer(LogWriter writer, Outbox outbox)
    {
        if (writer.Log is null && topic.Permissions is { Owner: null, IsUnreadable: false })
        {
            return Decline(writer, "policy-missing",
                "This node has not received the topic's policy yet. Try again when it is connected "
                + "to the owner or another invited node. If it is, ask the owner for an invitation "
                + $"for {author.Did}.", outbox);
        }

        if (writer.Log is not { } log)
        {
            var reason = PolicyView.LostOwnershipOf(topic.Permissions, author.Did)
                ?? "The topic's policy does not let this node write. Ask the owner for an "
                    + "invitation.";
            return Decline(writer, "write-refused", reason, outbox);
        }

        var last = topic.Permissions.RulingOn(log).Last;
        if (topic.Logs.TryGetValue(log, out var state) && state.Holdings.Last >= last)
        {
            return Decline(writer, "log-full",
                $"This node has written all the entries that its invitation allows ({last}). Ask "
                + "the topic's owner for a new invitation.", outbox);
        }

        if (writer.TakeNeedlessEnd() is not { } end)
        {
            return false;
        }

        outbox.Add(new Effect.Acknowledge(end.Call, []));
        return true;
    }

    /// <summary>
    /// Of the terms in all logs of an owner, those in the highest slot count. A new log must
    /// therefore repeat them until it is longer than the one that has the present terms.
    /// </summary>
    private ImmutableArray<PolicyChange> Repeat(PolicyChange.NewTerms terms)
    {
        var head = topic.Logs.GetValueOrDefault(Policy.Log!)?.Holdings.Last ?? 0;
        var missing = topic.Permissions.TermsSlot - head;
        return [.. Enumerable.Repeat(terms, (int)Math.Max(0, missing) + 1)];
    }

    private Signal.Publish PublishOf(PolicyChange change, CallId call)
    {
        var publish = new Signal.Publish(topic.Id, call, [new(PolicyFormat.Encode(change))]);
        return change is PolicyChange.Revocation(_, _, var logs)
            && logs.Length > PolicyChange.Revocation.LogsMax
            ? publish with { ListSuffix = FurtherSlotsFormat.Encode(logs) }
            : publish;
    }

    private bool Decline(LogWriter writer, string code, string reason, Outbox outbox)
    {
        foreach (var publish in writer.TakeAll())
        {
            deduplication.Decline(publish, code, reason, outbox);
        }

        return true;
    }

    private ulong DrawIncarnation() => _interrupted.Tag(author.Draw());

    private void Open(Outbox outbox)
    {
        Content.Open(ContentLog, outbox);
        Policy.Open(PolicyLog, outbox);
    }

    private LogId? ContentLog => topic.Permissions.WritesUnder(author.Did) is { } invitation
        ? new(author.Did, _incarnation, invitation)
        : null;

    private LogId? PolicyLog => Delegation is { } delegation
        ? new(author.Did, _incarnation, delegation.Invitation)
        : null;

    private PolicyDelegation? Delegation =>
        (_takesOver ? topic.Permissions.SuccessionOf(author.Did) : null)
        ?? topic.Permissions.DelegationOf(author.Did);

    /// <summary>Whether both logs are open and without a gap.</summary>
    private bool CanGoOn => new[] { ContentLog, PolicyLog }.All(log =>
        log is null || !topic.Logs.TryGetValue(log, out var state) || state.CanGoOn);
}
