namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// State of one topic: its logs, policy and erasures with all changes so far; the next commit,
/// which collects these changes; and the digests of what is durable already.
/// </summary>
internal sealed class TopicState
{
    public TopicState(TopicRecord record)
    {
        (Id, Name) = (record.Topic, record.Name);
        SegmentLength = record.SegmentLength;
        Redundancy = record.Redundancy;
        IsShared = record.IsShared;
        Logs = new(record);
        Policy = new(new(Id, Name), record.Policies, Logs);
        foreach (var entry in record.Policies)
        {
            // An entry may have been kept without a slot, in a log of which nothing is stored.
            LogOf(entry.Header.Log);
        }

        Unconfirmed = new(this, record.Unconfirmed);
        Erasures = new(this, record);
        Durable = new(Logs.Packed);
        foreach (var digest in Logs.NotPacked.Select(Policy.DigestOf).OfType<LogDigest>())
        {
            Durable = Durable.With(digest);
        }
    }

    /// <inheritdoc cref="TopicRecord.IsShared"/>
    public bool IsShared { get; }

    public TopicId Id { get; }

    public TopicName Name { get; }

    public SegmentLength SegmentLength { get; }

    public ClockRedundancy Redundancy { get; }

    public LogTable Logs { get; }

    public TopicPolicyLog Policy { get; }

    public Permissions Permissions => Policy.Permissions;

    public UnconfirmedKeys Unconfirmed { get; }

    /// <summary>What the topic's policy says; for a public one, this node's settings.</summary>
    public TopicScope Scope => Permissions.Terms?.Scope ?? PublicScope;

    public TopicScope PublicScope { get; init; }

    public TopicFacts Facts { get; set; } = new();

    /// <summary>What <c>retention.topics</c> and a library's declaration set for it.</summary>
    public ChosenLimits Limits { get; set; } = ChosenLimits.None;

    /// <summary>Those limits combined with all others; null until the replica has started.
    /// </summary>
    public AppliedLimits? AppliedLimits { get; set; }

    /// <summary>Bytes of the largest recent entry, fading by an eighth an entry; null: none yet.
    /// </summary>
    public int? RecentEntryBytes { get; set; }

    /// <summary>
    /// Whether sessions know with whom the topic is shared: in a topic with an owner, once a policy
    /// is stored. Until then nothing is pushed on.
    /// </summary>
    public bool IsScopeTold { get; set; }

    /// <summary>Whether it is shared with nobody, since entities need more of it than fits.
    /// </summary>
    public bool IsOverQuota { get; set; }

    /// <inheritdoc cref="Signal.QuotaChecked.IsFull"/>
    public bool IsFull { get; set; }

    public ErasureIndex Erasures { get; }

    public HeaderLookups Lookups { get; } = new();

    /// <summary>Collects every change since the last commit began.</summary>
    public PendingCommit Next { get; private set; } = new();

    /// <summary>Digests of the logs as they are stored: peers are told of nothing else.</summary>
    public DigestTable Durable { get; private set; }

    public bool IsPolicyLog(LogId log) => Permissions.RulingOn(log).IsPolicyLog;

    /// <summary>The first slot of a log that does not count; beyond every slot, if none.</summary>
    public long EndOf(LogId log) =>
        Logs.GetValueOrDefault(log)?.End ?? Permissions.RulingOn(log).End;

    /// <summary>The state of a log, which begins now if nothing of it was held.</summary>
    public LogState LogOf(LogId log)
    {
        if (!Logs.TryGetValue(log, out var state))
        {
            Logs.Add(state = new(log) { SegmentLength = SegmentLength });
            if (Permissions.RulingOn(log).End is var end and < long.MaxValue)
            {
                state.Revoke(end, null);
            }
        }

        return state;
    }

    /// <summary>Removes all that is known of an empty log in a memory topic.</summary>
    public void Forget(LogId log)
    {
        Invariant.Holds(
            Name.IsInMemory && Logs[log].HoldsNothing && !Durable.ContainsKey(log),
            $"{log} was forgotten although it is durable or has entries");
        Logs.Remove(log);
        Next.Forgotten.Add(log);
    }

    /// <summary>Adds an entry of a policy log, or a key rotation, to the policy.</summary>
    public void Learn(Entry entry)
    {
        if (Policy.Add(entry))
        {
            Next.Policies.Add(entry);
        }

        // The entry may have filled a gap, so that later entries count.
        Policy.Touch();
        if (entry.Header.Statement is not null)
        {
            Erasures.Review();
        }
    }

    /// <summary>Learns an entry that lies past its log's end; the log's digest shows it.</summary>
    public void LearnWithoutSlot(Entry entry)
    {
        Learn(entry);
        Next.Touched.Add(LogOf(entry.Header.Log).Log);
    }

    /// <summary>
    /// Closes a log by a proof; <paramref name="idBefore"/> is the id just before the closure.
    /// </summary>
    public void Close(LogClosure closure, EntryId? idBefore, Outbox outbox)
    {
        var log = LogOf(closure.Log);
        Next.Closed.Add(new(Name, closure, log.Close(closure, idBefore)));
        Next.Clip(log);
        Next.Revised.Add(log.Log);
        outbox.Count(Counter.LogsClosed);
        if (closure.Proof.Statement is not null)
        {
            Learn(new(closure.Proof.First, Array.Empty<byte>()));
        }

        if (IsPolicyLog(closure.Log))
        {
            Policy.Touch();
        }
    }

    /// <summary>Ends a log where the policy revokes it.</summary>
    public void Revoke(LogState log, long end, EntryId? idBefore)
    {
        Next.Revoked.Add(new(Name, log.Log, end, log.Revoke(end, idBefore)));
        Next.Clip(log);
        Next.Revised.Add(log.Log);
    }

    /// <summary>Raises the end that the policy gave a log, over these stored entries.</summary>
    public void Reopen(LogState log, long end, IEnumerable<OutOfOrderEntry> stored)
    {
        Next.Reopened.Add(new(Name, log.Log, log.PolicyEnd));
        log.Reopen(end, stored);
        Next.Touched.Add(log.Log);
        Next.Revised.Add(log.Log);
        if (IsPolicyLog(log.Log))
        {
            Policy.Touch();
        }
    }

    /// <summary>Looks up stored headers of a log, unless too many lookups are open.</summary>
    public void LookUp(LogId log, SeqRange slots, LookupReason reason, Outbox outbox)
    {
        if (!Lookups.TryAdd(new(Id, log, slots, reason)))
        {
            outbox.Refuse(RefusalCode.QueueFull, $"{log}: too many lookups are pending");
        }
    }

    /// <summary>Takes the next commit, to store it, and begins another.</summary>
    public PendingCommit TakeNext()
    {
        var next = Next;
        Next = new();
        return next;
    }

    /// <summary>Tells <see cref="VersionVectors"/> all that is durable.</summary>
    public void TellDurable(Outbox outbox)
    {
        Erasures.TellDurable(outbox);
        if (Durable.Count > ActiveLogs.CountMax)
        {
            outbox.Tell(new Signal.AllAdvanced(Id, Durable));
            return;
        }

        Durable.Values.ToList().ForEach(digest => outbox.Tell(new Signal.Advanced(Id, digest)));
    }

    /// <summary>Tells <see cref="VersionVectors"/> what is durable now.</summary>
    public void Advance(PendingCommit stored, Outbox outbox)
    {
        Erasures.Conclude(stored, outbox);
        if (stored.Forgotten.Count > 0)
        {
            outbox.Tell(new Signal.LogsForgotten(Id, [.. stored.Forgotten]));
        }

        foreach (var digest in stored.Digests)
        {
            Durable = Durable.With(digest);
            outbox.Tell(new Signal.Advanced(Id, digest));
        }

        foreach (var log in stored.Withdrawn)
        {
            if (Durable.ContainsKey(log))
            {
                Durable = Durable.Without(log);
                outbox.Tell(new Signal.Withdrawn(Id, log));
            }
        }
    }
}
