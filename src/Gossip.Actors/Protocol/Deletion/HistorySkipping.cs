using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Keeps a node that is new to a topic from fetching what its limits would delete at once. It first
/// asks each member where the part of each log begins that is within the limits. As in
/// <see cref="AgeAdoption"/>, only members are believed, and only during the first copy. In a
/// topic with a <see cref="NeededPeriod"/>, the length of that period takes the limits' place.
/// </summary>
/// <remarks>
/// The slots before a start are given up only when the entry at the start has arrived, so no digest
/// claims a slot without a signed entry above it. The floor follows when that entry is delivered.
/// </remarks>
internal sealed class HistorySkipping(TopicState topic, GossipOptions options)
{
    /// <summary>The number of the pull request that asks for the starts.</summary>
    public const long Request = PayloadRecovery.Request - 1;

    /// <summary>The logs in one answer, which must fit into the smallest frame.</summary>
    public const int StartsMax = 4096;

    /// <summary>
    /// What a node fetches of a period in which it has had no use for entries. It takes half a
    /// second at 4 Mbit/s, and usually includes the calls that still wait for an answer.
    /// </summary>
    private const int UnusedPeriodBytesMax = 256 * 1024;

    /// <summary>The members to ask, with the time that each is expected to take.</summary>
    private readonly SortedDictionary<Link, TimeSpan> _unasked = [];
    private readonly Dictionary<Link, (TimeSpan At, KeepBounds Bounds)> _asked = [];

    /// <summary>An answer lapses with its link, because no other peer may have its starts.
    /// </summary>
    private readonly Dictionary<Link, Dictionary<LogId, long>> _answers = [];

    /// <summary>The starts that were reached, until their log's floor is there too.</summary>
    private readonly Dictionary<LogId, long> _reached = [];

    private bool _hasAcceptedAnswer;

    /// <summary>Null unless the node needs only the entries that are published in its time.
    /// </summary>
    public NeededPeriod? Needed { get; set; }

    public bool AwaitsAnswers => _asked.Count > 0;

    /// <summary>
    /// A site keeps the entries of other writers for its hub, which would give them up as lost.
    /// </summary>
    private bool KeepsForCustodians => options.Retention.KeepUnsent && !topic.Name.IsPublic;

    private bool MaySkip => Needed is not null
        || (topic.Facts is { IsFirstCopy: true, AcceptsGaps: true } && !KeepsForCustodians);

    private KeepBounds Bounds => topic.AppliedLimits?.Sparing ?? default;

    /// <summary>
    /// Before its first answer, a node whose reader is unused could as well have joined just now.
    /// Afterwards, other nodes may rely on it to pass entries on.
    /// </summary>
    private bool MaySkipInPeriod => !_hasAcceptedAnswer && topic.Facts.IsUnused;

    /// <summary>Whether the step for a signal can ask for starts, or give up the slots before one.
    /// </summary>
    public bool MaySkipAfter(Signal signal) => signal is not Signal.Publish && Needed is null
        && (_answers.Count > 0 || (topic.Facts.IsFirstCopy && _unasked.Count > 0));

    /// <summary>Whether the step for a signal must know if the topic's reader is unused.</summary>
    public bool AsksReaderAfter(Signal signal, ClockReading now) =>
        Needed is not null && !_hasAcceptedAnswer && (HasStarts(signal)
            || (signal is Signal.Subscribed peer && IsToAsk(peer) && !HasExpired(now)));

    public void Add(Signal.Subscribed peer)
    {
        if (IsToAsk(peer))
        {
            _unasked[peer.Link] = peer.RoundTrip;
        }
    }

    public void Remove(Link link)
    {
        _unasked.Remove(link);
        _asked.Remove(link);
        _answers.Remove(link);
    }

    /// <summary>
    /// Whether requests to a peer must wait: for its own answer, or for any answer if the peer
    /// gives none.
    /// </summary>
    public bool Delays(Link link) =>
        AwaitsAnswers && (_asked.ContainsKey(link) || !_answers.ContainsKey(link));

    /// <summary>Returns the lowest slot of a log that is requested from any peer.</summary>
    public long FirstWantedOf(LogId log)
    {
        var start = _reached.GetValueOrDefault(log, 1);
        foreach (var answer in _answers.Values)
        {
            start = Math.Max(start, answer.GetValueOrDefault(log));
        }

        // A backplane takes a gap after an entry that it has read for a loss, however old both are.
        if (Needed is not null && topic.Logs.GetValueOrDefault(log)?.Holdings is { Last: > 0 } held)
        {
            start = Math.Min(start, held.Head > 0 ? held.Head + 1 : held.Islands[0].First);
        }

        // A log that has ended below its start is needed up to that end.
        return start > 1 && start < topic.EndOf(log) && !topic.IsPolicyLog(log) ? start : 1;
    }

    /// <summary>Asks the members that are new, and stops waiting for those that are late.</summary>
    public void Ask(ClockReading now, Outbox outbox)
    {
        if (HasExpired(now))
        {
            _unasked.Clear();
            _answers.Clear();
        }

        if (_unasked.Count > 0 && (Needed is not null || Bounds.IsBounded))
        {
            foreach (var (link, roundTrip) in MaySkip ? _unasked : [])
            {
                Ask(link, ChooseBounds(roundTrip, now), now, outbox);
            }

            _unasked.Clear();
        }

        if (AwaitsAnswers)
        {
            _asked.Where(asked => now.Elapsed - asked.Value.At >= options.Times.PullTimeout)
                .ToList().ForEach(late => _asked.Remove(late.Key));
        }
    }

    public void TakeAnswer(Link link, ImmutableArray<Dot> starts, ClockReading now)
    {
        if (!_asked.Remove(link, out var asked) || !MaySkip)
        {
            return;
        }

        if (!starts.IsEmpty && MayOmitNeeded(asked.Bounds, now))
        {
            _unasked[link] = now.Elapsed - asked.At;
            return;
        }

        _hasAcceptedAnswer = true;

        // In a period, a log keeps its first start, whose entries may be on their way already.
        _answers[link] = starts.DistinctBy(start => start.Log)
            .Where(start => Needed is null || FirstWantedOf(start.Log) == 1)
            .ToDictionary(start => start.Log, start => start.Seq);
        PassGaps(_answers[link].Keys);
    }

    /// <summary>Gives up the slots before the starts whose entries have just arrived.</summary>
    public void Advance()
    {
        if (_answers.Count > 0 && topic.Next.Touched.Count > 0)
        {
            PassGaps([.. topic.Next.Touched]);
        }
    }

    /// <summary>
    /// Raises floors to the starts that are delivered, so that the skipped slots are never
    /// requested. Entries that had arrived below a start are left to retention.
    /// </summary>
    public void RaiseFloors(PendingCommit stored)
    {
        if (_reached.Count == 0)
        {
            return;
        }

        foreach (var log in stored.Touched.Where(_reached.ContainsKey))
        {
            var (state, start) = (topic.Logs[log], _reached[log]);
            if (state.FloorMost >= start && state.Held.Within(1, start - 1).IsEmpty)
            {
                LogTruncation.Trim(topic, [new(log, start)]);
            }

            if (state.FloorMax >= start)
            {
                _reached.Remove(log);
            }
        }
    }

    private bool IsToAsk(Signal.Subscribed peer) =>
        peer is { IsSubscribed: true, IsMember: true, IsBasic: false }
        && !_answers.ContainsKey(peer.Link) && (Needed is not null || topic.Facts.IsFirstCopy);

    private bool HasStarts(Signal signal) =>
        signal is Signal.Received(var link, _, GossipMessage.PullResponse answer, _)
        && answer is { Request: Request, Starts.IsEmpty: false } && _asked.ContainsKey(link);

    /// <summary>Whether all history has expired, so that there is nothing left to skip.</summary>
    private bool HasExpired(ClockReading now) =>
        now.Elapsed - Needed?.Start.Elapsed > topic.AppliedLimits?.InMemory?.Keep;

    private KeepBounds ChooseBounds(TimeSpan roundTrip, ClockReading now) => Needed is null
        ? Bounds
        : new(Needed.LengthAfter(roundTrip, now), MaySkipInPeriod ? UnusedPeriodBytesMax : 0);

    /// <summary>Whether an answer is so late that the limits in its question no longer hold.
    /// </summary>
    private bool MayOmitNeeded(KeepBounds asked, ClockReading now) => Needed is not null
        && (Needed.LengthAt(now) > asked.Keep || (asked.Bytes > 0 && !MaySkipInPeriod));

    private void Ask(Link link, KeepBounds bounds, ClockReading now, Outbox outbox)
    {
        _answers[link] = [];
        _asked[link] = (now.Elapsed, bounds);
        outbox.Send(link, new GossipMessage.PullRequest(topic.Id, Request, [])
        {
            WantsAges = true,
            WantsStartsWithin = bounds,
        });
        outbox.After(options.Times.PullTimeout, new Signal.PullDue(topic.Id));
    }

    private void PassGaps(IReadOnlyCollection<LogId> logs)
    {
        foreach (var log in logs)
        {
            PassGaps(log, FirstWantedOf(log));
        }
    }

    private void PassGaps(LogId log, long start)
    {
        if (!topic.Logs.TryGetValue(log, out var state) || state.FloorMax >= start)
        {
            return;
        }

        LogTruncation.PassGapsBelow(topic, state, start);
        if (state.Holdings.Head >= start)
        {
            _reached[log] = start;
            state.FirstNeeded = start;
        }
    }
}
