using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// Writes one log of this node: numbers, chains and signs its entries. Everything that waits shares
/// one entry: one signature and one commit for many publishes. A change of policy is an entry of
/// its own.
/// </summary>
internal sealed class LogWriter(TopicState topic, LocalAuthor author, bool isPolicy)
{
    /// <summary>
    /// Largest step back of the clock that timestamps hide. After a larger one they follow the
    /// clock, or a clock that was far ahead once would freeze them until that date.
    /// </summary>
    private const long HiddenStepMillisecondsMax = 60_000;

    private readonly Queue<Signal.Publish> _waiting = [];
    private DependencyChooser? _dependencies;

    /// <summary>The log that is written; null while the policy allows none.</summary>
    public LogId? Log { get; private set; }

    /// <summary>The first header since the node started; it may continue an older log.</summary>
    public SignedHeader? First { get; private set; }

    /// <summary>False while the head of our own log has not been read back.</summary>
    public bool IsReady { get; private set; }

    public bool HasWork => IsReady && _waiting.Count > 0;

    /// <summary>True when no publish waits.</summary>
    public bool IsIdle => _waiting.Count == 0;

    /// <summary>Time of the last entry in Unix milliseconds.</summary>
    public long Time { get; private set; }

    /// <summary>Whether the last entry of the log has messages.</summary>
    public bool EndsWithMessages { get; private set; }

    /// <summary>
    /// Returns the time for the next entry. That of a policy never runs backwards, because nodes
    /// offer a policy's entries in the order of their times.
    /// </summary>
    public long TimeAt(ClockReading now) =>
        isPolicy || Time - now.UnixMilliseconds <= HiddenStepMillisecondsMax
            ? Math.Max(Time, now.UnixMilliseconds)
            : now.UnixMilliseconds;

    /// <summary>Whether the next message would be dated before an earlier one of its log.</summary>
    public bool WouldGoBackAt(ClockReading now) => TimeAt(now) < Time
        && Log is not null && topic.Logs.ContainsKey(Log)
        && _waiting.TryPeek(out var next) && !next.IsEnd;

    /// <summary>Switches to a log; its head, if any, is read back first.</summary>
    public void Open(LogId? log, Outbox outbox)
    {
        if (log == Log && IsReady)
        {
            return;
        }

        (Log, _dependencies, EndsWithMessages) = (log, null, false);
        var held = log is null ? null : topic.Logs.GetValueOrDefault(log)?.Holdings;
        IsReady = held is null or { Last: 0 };
        if (!IsReady)
        {
            // The next entry needs its time, and its id must be the one we go on from.
            outbox.Add(new Effect.LoadHeaders(topic.Id, log!, new SeqRange(held!.Head, held.Head)));
        }
    }

    /// <summary>Takes the head of the log, read back from the store.</summary>
    public void Take(SignedHeader head)
    {
        Invariant.Holds(
            head.Id == topic.Logs[Log!].HeadId, $"the store's head of {Log} is not its own");
        (Time, IsReady) = (Math.Max(Time, head.Header.Time), true);
        EndsWithMessages = head.Header is { PayloadCount: > 0, Erases: false };
    }

    public void Enqueue(Signal.Publish publish) => _waiting.Enqueue(publish);

    /// <summary>Takes the next publish if it ends an unwritten log; else null.</summary>
    public Signal.Publish? TakeNeedlessEnd() =>
        _waiting.Peek().IsEnd && !topic.Logs.ContainsKey(Log!) ? _waiting.Dequeue() : null;

    /// <summary>Takes all that waits, when it must not be written after all.</summary>
    public Signal.Publish[] TakeAll()
    {
        Signal.Publish[] all = [.. _waiting];
        _waiting.Clear();
        return all;
    }

    /// <summary>Writes the next entry, from as many waiting publishes as it holds.</summary>
    public (Entry Entry, ImmutableArray<Signal.Publish> Publishes) Write(
        CausalPast? past, ClockReading now, Outbox outbox)
    {
        Invariant.Holds(IsReady, $"{Log} was continued before its head was read");
        var publishes = TakePublishes();
        var list = EntryFormat.EncodePayloads(
            publishes is [var only] ? only.Payloads : publishes.SelectMany(p => p.Payloads));
        if (!publishes[0].ListSuffix.IsEmpty)
        {
            list = [.. list, .. publishes[0].ListSuffix.Span];
        }

        var state = topic.Logs.GetValueOrDefault(Log!) ?? new(Log!);
        var seq = state.Holdings.Last + 1;
        Invariant.Holds(state.Holdings.Islands.IsEmpty, $"our own log {Log} has a gap");
        Invariant.Holds(
            seq == 1 || state.HeadId != EntryId.None, $"{Log}#{seq} has no previous entry to name");
        Invariant.Holds(
            seq == 1 || TimeAt(now) >= Time || publishes[0].IsEnd, $"the time in {Log} went back");
        Time = TimeAt(now);
        var header = new Header
        {
            Network = author.Self.Network,
            Topic = topic.Id,
            Log = Log!,
            Seq = seq,
            Prev = seq == 1 ? EntryId.None : state.HeadId,
            Clock = KeptBy(publishes) is [_, ..] kept ? kept : ClockFor(seq, past, outbox),
            Time = Time,
            PayloadCount = publishes.Sum(p => p.Payloads.Length),
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
            IsEnd = publishes.All(p => p.IsEnd),
            IsPolicy = isPolicy,
            HasFinalRevocations = isPolicy,
            Erases = publishes[0].Erases,
            KeyMarks = PublishKeyMarks.Encode(publishes),
        };
        Invariant.Holds(
            publishes.Length == 1 || (!isPolicy && !header.Erases
                && header.PayloadCount <= ProtocolLimits.PayloadsPerEntryMax
                && list.Length <= ProtocolLimits.PayloadListBytesMax),
            $"{header.Dot} combines publishes into an entry that peers would refuse");
        var entry = Entry.Sign(header, list, author.Signer);
        First ??= entry.SignedHeader;
        EndsWithMessages = entry.PayloadCount > 0;
        return (entry, publishes);
    }

    private ImmutableArray<CausalDependency> KeptBy(ImmutableArray<Signal.Publish> publishes) =>
        isPolicy && publishes is [{ Payloads: [var change] }]
            ? KeptBranch.ClockFor(change, Log!, topic.Policy)
            : [];

    private ImmutableArray<Signal.Publish> TakePublishes()
    {
        var taken = ImmutableArray.CreateBuilder<Signal.Publish>();
        var size = default(PayloadListSize);
        var keys = 0;
        while (_waiting.TryPeek(out var next))
        {
            size = size.With(next.Payloads.AsSpan());
            keys += next.Key is null ? 0 : 1;
            if (taken.Count > 0
                && (isPolicy || next.Erases || taken[0].Erases || !size.FitsEntry
                    || next.IsEnd != taken[0].IsEnd || keys > PublishKeyMarks.PerEntryMax))
            {
                break;
            }

            taken.Add(_waiting.Dequeue());
        }

        return taken.DrainToImmutable();
    }

    /// <summary>Returns the entry's dependencies, and counts it if some have no room.</summary>
    private ImmutableArray<CausalDependency> ClockFor(long seq, CausalPast? past, Outbox outbox)
    {
        if (past is null)
        {
            return [];
        }

        _dependencies ??= new(topic, Log!);
        var clock = _dependencies.Next(past, beginsSegment: seq % topic.SegmentLength.Slots == 0);
        if (_dependencies.HasDeferred)
        {
            outbox.Count(Counter.ClocksIncomplete);
        }

        return clock;
    }
}
