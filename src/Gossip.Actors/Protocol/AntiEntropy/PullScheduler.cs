using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Decides which entries to request from which peer. Peers offer what they hold and we lack; a few
/// requests run per peer, each with a deadline that frees its slots. No offered slot is asked of
/// two at once, unless it is late. In a topic with an owner the policy comes first, then only what
/// it admits.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="options">The node's settings.</param>
/// <param name="lanes">How the topic's entries are pushed.</param>
/// <param name="archives">The peers of which only the newer slots are wanted.</param>
/// <param name="isPassedOver">Whether a link gets no requests, since others offer the same.</param>
/// <param name="isPaused">Whether a link's offers must wait. Their slots are not given up.</param>
internal sealed class PullScheduler(
    TopicState topic, GossipOptions options, Lanes lanes, ArchivePeers archives,
    Predicate<Link> isPassedOver, Predicate<Link> isPaused)
{
    /// <summary>
    /// Headers asked for at once to bisect a fork: 16 parts, 5 trips for a million.
    /// </summary>
    private const int ProbesMax = 16;

    /// <summary>Bytes of an entry for which its push gets one more grace period.</summary>
    private const int BytesPerGrace = 64 * 1024;

    /// <summary>Late answers that are counted: more would come after the timeout.</summary>
    private const int PatienceShiftMax = 16;

    /// <summary>Entries up to this size cost less as copies than as a wait.</summary>
    private const int CheapBytesMax = 2048;

    /// <summary>Late answers for such entries after which the wait begins to grow.</summary>
    private const int CheapLateMax = 4;

    /// <summary>Proofs and bisections that one request asks for: it must fit a frame.</summary>
    private const int SuspectsMax = WireLimits.HeadersMax / ProbesMax;

    /// <summary>About as many pages as a memory topic holds by default.</summary>
    private const int EmptyAnswersMax = 64;

    private readonly SortedDictionary<Link, PeerOffers> _sources = [];
    private PeerOffers[] _offers = [];
    private readonly WaitingOffers _heads = new();
    private readonly WaitingOffers _large = new();
    private long _request;

    public AgeAdoption Ages { get; } = new(topic, options.HasMembers);

    public HistorySkipping History { get; } = new(topic, options);

    /// <summary>The number of the last request before a reload, whose answers can still arrive.
    /// </summary>
    public long Inherited { get; private set; }

    private bool AreEntriesCheap => topic.RecentEntryBytes <= CheapBytesMax;

    /// <summary>
    /// Adds a peer. It may hold slots that no other could serve: they are requested once, without
    /// blame.
    /// </summary>
    public void Add(Signal.Subscribed peer)
    {
        Ages.Add(peer);
        History.Add(peer);
        var (link, pipeline) = (peer.Link, new PullPipeline(options, peer.IsBasic));
        if (_sources.TryAdd(link, new() { Pipeline = pipeline, RoundTrip = peer.RoundTrip }))
        {
            _offers = [.. _sources.Values];
            foreach (var state in topic.Logs.NotPacked.Where(s => !s.Lost.IsEmpty))
            {
                Hope(link, state.Log, state.Lost);
            }
        }
    }

    public void Continue(PullScheduler former) => Inherited = _request = former._request;

    /// <summary>Requests slots that the peer did not offer but may hold, without blame.</summary>
    public void Hope(Link link, LogId log, IntervalSet slots) => _sources.GetValueOrDefault(link)
        ?.Speculative.Add(
            log, LikelyOf(slots).Within(archives.FirstWantedFrom(link, log), Dot.SeqMax));

    /// <summary>
    /// Drops the offers of slots that a peer no longer holds in a memory topic, without blame.
    /// Returns the logs of which it offers nothing else that is lacking.
    /// </summary>
    public LogId[] DropExpired(Link link, PendingPull pull)
    {
        var offers = _sources[link];
        if (++offers.EmptyAnswers > EmptyAnswersMax)
        {
            offers.EmptyAnswers = 0;
            Distrust(link);
            return [];
        }

        var exhausted = new List<LogId>();
        foreach (var want in pull.Wants)
        {
            if (offers.Offers.TryGetValue(want.Log, out var offered))
            {
                var rest = offers.Offers[want.Log] = offered.Except(want.Entries);
                exhausted.AddRange(Lacking(want.Log, rest).IsEmpty ? [want.Log] : []);
            }
        }

        return [.. exhausted];
    }

    /// <summary>Removes a log that a memory topic no longer remembers.</summary>
    public void Forget(LogId log) => Array.ForEach(_offers, offers => offers.Agreed.Remove(log));

    /// <summary>The requests that run with a peer; null if it is no subscriber.</summary>
    public PullPipeline? PipelineOf(Link link) => _sources.GetValueOrDefault(link)?.Pipeline;

    /// <summary>
    /// Gives a request more time because its link is slow. A second peer is then asked only for
    /// small entries, since copies of large ones would slow this node's link further.
    /// </summary>
    public void Delay(Link link, long number, ClockReading now)
    {
        if (PipelineOf(link) is { } pipeline && pipeline.Find(number) is { } pull)
        {
            pipeline.Renew(pull, now.Elapsed);
            pull.LateAt = AreEntriesCheap ? pull.LateAt : null;
        }
    }

    public void Drop(Link link)
    {
        _sources.Remove(link);
        Ages.Remove(link);
        History.Remove(link);
        _offers = [.. _sources.Values];
    }

    /// <summary>
    /// Records what a peer holds, to be requested at once; but see <see cref="WaitOf"/>.
    /// </summary>
    public void Offer(Offer offer, ClockReading now, Outbox outbox)
    {
        var wait = WaitOf(offer);
        if (wait == TimeSpan.Zero)
        {
            Accept(offer, outbox);
            return;
        }

        var last = topic.Logs[offer.Digest.Log].Holdings.Last;
        _sources.GetValueOrDefault(offer.Link)?.Add(offer.Digest, last, topic);
        if (_large.Add(now.Elapsed + wait, offer))
        {
            outbox.After(wait, new Signal.PullDue(topic.Id));
        }
    }

    /// <summary>Requests a log's closure proof, and revocations past its end.</summary>
    public void AskProof(Link link, LogId log) =>
        _sources.GetValueOrDefault(link)?.Proofs[log] = 0;

    /// <summary>
    /// Records an announced head; the author's own push gets a moment to arrive first. A round
    /// makes up for heads that find no room.
    /// </summary>
    public void OfferLater(Link link, LogDigest digest, ClockReading now) =>
        _heads.Add(now.Elapsed + options.Times.PullGrace, new(link, digest, IsHead: true));

    /// <summary>
    /// Requests headers between a slot that differs from ours and the last one known to be equal.
    /// </summary>
    public void Probe(Link link, LogId log, long seq)
    {
        if (_sources.TryGetValue(link, out var offers))
        {
            var agreed = offers.Agreed.GetValueOrDefault(log);
            var step = Math.Max(1, (seq - agreed) / ProbesMax);
            var probes = new SortedSet<long> { seq };
            for (var at = agreed + step; at < seq; at += step)
            {
                probes.Add(at);
            }

            offers.Probes[log] = [.. probes];
        }
    }

    /// <summary>Requests the last header of each range: another id may be there.</summary>
    public void ProbeIslands(Link link, LogId log, IntervalSet islands)
    {
        if (_sources.TryGetValue(link, out var offers) && !islands.IsEmpty)
        {
            offers.Probes[log] = [.. islands.Take(ProbesMax).Select(i => i.Last)];
        }
    }

    /// <summary>Records a slot where both sides hold the same id: a fork lies above.</summary>
    public void Agree(Link link, LogId log, long seq)
    {
        if (_sources.TryGetValue(link, out var offers))
        {
            offers.Agreed[log] = Math.Max(seq, offers.Agreed.GetValueOrDefault(log));
        }
    }

    /// <summary>True while a peer offers any of these slots or has still to answer for them.
    /// </summary>
    public bool IsAwaited(LogId log, IntervalSet slots) => _sources.Any(s =>
        s.Value.Speculative.Has(log, slots) || s.Value.IsAsked(log, slots)
        || (!isPassedOver(s.Key) && s.Value.Offers.TryGetValue(log, out var offered)
            && !offered.Intersect(slots).IsEmpty));

    /// <summary>Whether a request for any of these slots began before a time and is still running.
    /// </summary>
    public bool HasRequestFromBefore(TimeSpan time, LogId log, IntervalSet slots) => _offers
        .SelectMany(offers => offers.Pipeline.Running)
        .Any(pull => pull.Began < time && pull.Overlaps([WantedEntries.EntriesOf(log, slots)]));

    /// <summary>The highest slot of a log that peers offer, and where this one is requested.
    /// </summary>
    public (long Offered, Link? Asked) Trace(Dot dot) => (
        _sources.Values.Max(s => s.Offers.TryGetValue(dot.Log, out var o) ? o.Last : (long?)0) ?? 0,
        _sources.Where(s => s.Value.IsAsked(dot.Log, IntervalSet.Of([new(dot.Seq, dot.Seq)])))
            .Select(s => (Link?)s.Key).FirstOrDefault());

    /// <summary>Whether a peer announced what is requested of this log, outside any round.
    /// </summary>
    public bool IsAnnounced(Link link, LogId log) =>
        _sources.TryGetValue(link, out var offers) && offers.Announced.Contains(log);

    /// <summary>Sends the requests that are possible now.</summary>
    public void Ask(ClockReading now, Outbox outbox)
    {
        History.Ask(now, outbox);
        while (_heads.TakeDue(now.Elapsed) is { } head)
        {
            Offer(head, now, outbox);
        }

        while (_large.TakeDue(now.Elapsed) is { } offer)
        {
            Accept(offer, outbox);
        }

        if (Array.TrueForAll(_offers, offers => offers.IsIdle))
        {
            return; // Called for every signal.
        }

        // Slow peers come last. One that imitates a slow link could otherwise keep its slots
        // without end, by answering each request with one entry just in time.
        foreach (var (link, offers) in _sources
            .Where(source => !source.Value.IsIdle && !History.Delays(source.Key))
            .Where(source => !isPaused(source.Key))
            .OrderBy(source => source.Value.Pipeline.WasSlow))
        {
            var requested = new RequestedSlots(
                from holder in _offers
                from pull in holder.Pipeline.Running
                where holder == offers
                    || !holder.Pipeline.YieldsTo(offers.Pipeline, pull, now.Elapsed)
                from want in pull.Wants
                select want);
            while (offers.Pipeline.HasRoom && NextPull(link, offers, requested, now) is { } pull)
            {
                requested.Add(pull.Wants);
                Send(link, offers, pull, now, outbox);
            }
        }
    }

    /// <summary>Returns the next request to a peer; null if there is nothing to ask for.</summary>
    private PendingPull? NextPull(
        Link link, PeerOffers offers, RequestedSlots requested, ClockReading now)
    {
        var (wants, isBacklog) = isPassedOver(link) ? ([], false) : WantsOf(offers, requested);
        var isHope = wants.IsEmpty && offers.Pipeline.Running.Count == 0;
        wants = isHope
            ? offers.Speculative.Take(
                options.Sizes.PageEntriesMax,
                (log, slots) => MayAsk(log, false) ? Lacking(log, slots) : IntervalSet.Empty)
            : wants;
        return wants.IsEmpty
            ? null
            : new(++_request, wants, now.Elapsed) { IsHope = isHope, IsBacklog = isBacklog };
    }

    private void Send(
        Link link, PeerOffers offers, PendingPull pull, ClockReading now, Outbox outbox)
    {
        var timeout = options.Times.PullTimeout;
        outbox.Count(Counter.PullsSent);
        outbox.Send(link, new GossipMessage.PullRequest(topic.Id, pull.Number, pull.Wants)
        {
            WantsAges = topic.Name.IsInMemory || Ages.WantsAgesFrom(link),
        });
        outbox.After(timeout, new Signal.PullExpired(topic.Id, link, pull.Number));
        if (pull is { IsHope: false, IsBacklog: false } && offers.Pipeline.Running.Count == 0
            && pull.Wants.Sum(want => want.Entries.Slots) <= PendingPull.SmallMax
            && PatienceOf(offers, pull.Wants, now) is var patience && patience < timeout)
        {
            pull.LateAt = now.Elapsed + patience;
            outbox.After(patience, new Signal.PullDue(topic.Id));
        }

        pull.Due = now.Elapsed + timeout;
        offers.Pipeline.Add(pull);
    }

    /// <summary>
    /// Time for which the slots after the last one here are left to their push. Large entries are
    /// long on their way, and a copy would only slow them down. Not so a policy, which comes first;
    /// a closed log, whose end would be taken for lost; and a head of the peer that pushes: it came
    /// the same way, so the push was dropped, unless it waits in a long queue there.
    /// </summary>
    private TimeSpan WaitOf(Offer offer)
    {
        var (link, digest, isHead) = offer;
        var wait = options.Times.PullGrace * ((topic.RecentEntryBytes ?? 0) / BytesPerGrace);
        var waitMax = options.Times.RoundTimeout / 4;
        var isPushed = options.Push && !_large.IsFull
            && topic.Logs.TryGetValue(digest.Log, out var state)
            && digest.Holdings.Last > state.Holdings.Last
            && (digest.ClosedAt ?? state.ClosedAt) is null && !topic.IsPolicyLog(digest.Log)
            && !(isHead && lanes.SourceOf(digest.Log)?.Link == link);
        return !isPushed ? TimeSpan.Zero : wait < waitMax ? wait : waitMax;
    }

    private void Accept(Offer offer, Outbox outbox)
    {
        var (link, digest, isHead) = offer;
        _sources.GetValueOrDefault(link)?.Add(digest, Dot.SeqMax, topic);
        if (isHead && !Lacking(digest.Log, digest.Holdings.Held).IsEmpty)
        {
            _sources.GetValueOrDefault(link)?.Announced.Add(digest.Log);
            lanes.Miss(link, digest, outbox);
        }
    }

    /// <summary>
    /// Time after which another peer is asked too: four times that of the one before, since on a
    /// slow line more answers only delay. Small entries fill no line.
    /// </summary>
    private TimeSpan PatienceOf(
        PeerOffers offers, ImmutableArray<WantedEntries> wants, ClockReading now)
    {
        var overdue = _offers.SelectMany(o => o.Pipeline.Running)
            .Where(pull => pull.IsOverdue(now.Elapsed)).ToArray();
        var late = overdue.Length == 0
            ? 0
            : wants.Max(want => overdue.Count(pull => pull.Overlaps([want])));
        late = Math.Max(0, late - (AreEntriesCheap ? CheapLateMax : 0));
        return FirstPatience(offers.RoundTrip) * (1 << Math.Min(2 * late, PatienceShiftMax));
    }

    /// <summary>
    /// Two round trips, within bounds, since a peer can pretend to be far away. For entries that
    /// may be large, a distant peer gets the time in which the first packet of its answer arrives.
    /// </summary>
    private TimeSpan FirstPatience(TimeSpan roundTrip)
    {
        var (least, most) = (options.Times.PullGrace, 4 * options.Times.PullGrace);
        var longest = options.Times.PullTimeout / 2;
        return roundTrip < least / 2 ? least
            : roundTrip <= most / 2 ? 2 * roundTrip
            : AreEntriesCheap || longest < most ? most
            : roundTrip < longest / 3 ? 3 * roundTrip
            : longest;
    }

    /// <summary>Requests again what the answer to a speculative request had no room for.</summary>
    public void Renew(Link link, PendingPull pull, ImmutableArray<Entry> answer) =>
        _sources.GetValueOrDefault(link)?.Speculative.Renew(pull.Wants, answer);

    /// <summary>Repeats a speculative request that was not answered, a few times.</summary>
    public void Retry(Link link, PendingPull pull) =>
        _sources.GetValueOrDefault(link)?.Speculative.Retry(pull.Wants);

    /// <summary>
    /// Drops the offers of a peer that did not serve them: it must repeat them first.
    /// </summary>
    public void Distrust(Link link)
    {
        if (_sources.TryGetValue(link, out var offers))
        {
            offers.Offers.Clear();
            offers.Announced.Clear();
            offers.Proofs.Clear();
            offers.Probes.Clear();
            foreach (var pull in offers.Pipeline.Running)
            {
                pull.IsExcused = true;
            }
        }
    }

    /// <summary>The next request to a peer, and whether it offers more than that.</summary>
    private (ImmutableArray<WantedEntries> Wants, bool IsBacklog) WantsOf(
        PeerOffers offers, RequestedSlots requested)
    {
        var wants = ImmutableArray.CreateBuilder<WantedEntries>();
        var isPolicyFirst = LacksPolicy(offers);
        var proofs = offers.Proofs
            .Where(p => MayAsk(p.Key, isPolicyFirst)
                || (!isPolicyFirst && topic.Permissions.KeepsRotationsOf(p.Key)))
            .Take(SuspectsMax);
        foreach (var (log, slot) in proofs.ToArray())
        {
            offers.Proofs.Remove(log);
            if (slot < topic.EndOf(log))
            {
                wants.Add(WantedEntries.ProofOf(log));
            }
        }

        foreach (var (log, seqs) in offers.Probes.Take(SuspectsMax).ToArray())
        {
            offers.Probes.Remove(log);
            wants.Add(WantedEntries.HeadersOf(log, seqs));
        }

        var lacking = new List<(LogId Log, IntervalSet Slots)>();
        foreach (var (log, offered) in offers.InTurn())
        {
            var slots = Lacking(log, offered);
            if (slots.IsEmpty)
            {
                offers.Offers.Remove(log);
                offers.Announced.Remove(log);
            }
            else if (MayAsk(log, isPolicyFirst)
                && slots.Except(Taken(log, requested)).Except(OfferedWithAges(log, offers))
                    is { IsEmpty: false } free)
            {
                offers.Last = log;
                lacking.Add((log, free));
                if (wants.Count + lacking.Count == WireLimits.WantsMax)
                {
                    break;
                }
            }
        }

        var room = offers.Pipeline.PageEntries;
        wants.AddRange(Share(lacking, room));
        return (wants.DrainToImmutable(), lacking.Sum(log => log.Slots.Slots) > room);
    }

    /// <summary>
    /// The slots of a log that must not be requested now. Entries that were given up are delivered
    /// as they arrive, so they are requested one page at a time, which keeps them in order.
    /// </summary>
    private IntervalSet Taken(LogId log, RequestedSlots requested)
    {
        var taken = requested.Of(log);
        return topic.Logs.GetValueOrDefault(log)?.Lost is { IsEmpty: false } lost
            && !lost.Intersect(taken).IsEmpty
                ? taken.Union(lost)
                : taken;
    }

    /// <summary>
    /// The slots that a new node does not request from a peer that tells no ages, because a member
    /// that does offers them too.
    /// </summary>
    private IntervalSet OfferedWithAges(LogId log, PeerOffers asked)
    {
        var offered = IntervalSet.Empty;
        foreach (var link in Ages.Sources)
        {
            if (_sources[link] == asked)
            {
                return IntervalSet.Empty;
            }

            if (!isPassedOver(link) && _sources[link].Offers.TryGetValue(log, out var slots))
            {
                offered = offered.Union(slots);
            }
        }

        return offered;
    }

    /// <summary>
    /// Divides a page among logs, so that a busy author does not delay the others: a log that lacks
    /// little gets all of it, and comes first.
    /// </summary>
    private static IEnumerable<WantedEntries> Share(
        List<(LogId Log, IntervalSet Slots)> lacking, long room)
    {
        var left = lacking.Count;
        foreach (var (log, slots) in lacking.OrderBy(log => log.Slots.Slots))
        {
            if (room > 0)
            {
                var wanted = slots.Take(Math.Max(1, room / left));
                (room, left) = (room - wanted.Slots, left - 1);
                yield return WantedEntries.EntriesOf(log, wanted);
            }
        }
    }

    /// <summary>
    /// Peers hold only the ends of a memory topic's logs, so one that lacks the last page of a gap
    /// is not asked for the millions of slots before it.
    /// </summary>
    private IntervalSet LikelyOf(IntervalSet slots) => !topic.Name.IsInMemory ? slots
        : IntervalSet.Of(slots.Select(gap => new SeqRange(
            Math.Max(gap.First, gap.Last - options.Sizes.PageEntriesMax + 1), gap.Last)));

    private bool LacksPolicy(PeerOffers offers) => !topic.Permissions.IsPublic
        && offers.Offers.Any(o => topic.Permissions.RulingOn(o.Key)
            is { IsPolicyLog: true, PermissionState: PermissionState.Admitted }
            && !Lacking(o.Key, o.Value).IsEmpty);

    private bool MayAsk(LogId log, bool isPolicyFirst)
    {
        var permission = topic.Permissions.RulingOn(log);
        return permission.IsPolicyLog
            || (permission.PermissionState == PermissionState.Admitted && !isPolicyFirst);
    }

    private IntervalSet Lacking(LogId log, IntervalSet offered)
    {
        var first = History.FirstWantedOf(log);
        var wanted = first > 1 ? offered.Within(first, Dot.SeqMax) : offered;
        return topic.Logs.TryGetValue(log, out var state) ? state.Lacking(wanted) : wanted;
    }
}
