using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Synchronises one topic with peers: requests what they showed and we lack, answers their
/// requests, and reports when all that a round showed is held.
/// </summary>
internal sealed class TopicSync(
    TopicState topic, GossipOptions options, EntryIngest ingest, Lanes lanes, EntryRefetch refetch,
    ErasureSync erasures)
{
    private readonly SortedDictionary<Link, Did> _subscribers = [];

    /// <summary>The subscribers that can have what this node's store lacks.</summary>
    private readonly SortedSet<Link> _sources = [];
    private readonly SortedDictionary<(Link Link, bool IsOurs), RoundCatchUp> _catchUps = [];
    private readonly UnavailableSlotSearch _unavailable =
        new(UnavailableSlotSearch.PatienceOf(options), topic);

    private readonly ArchivePeers _archives = new(topic, options);

    /// <summary>The members that may ask for the starts of logs, and whether each keeps less.
    /// </summary>
    private readonly Dictionary<Link, bool> _members = [];

    private Signal.PeerRestrictions _restrictions = Signal.PeerRestrictions.None;
    private int _turn;

    public PullScheduler Pulls =>
        field ??= new(topic, options, lanes, _archives, IsPassedOver, IsPaused);

    /// <summary>Null except in a memory topic of which newcomers need only a period.</summary>
    public HistoryStarts? Starts { get; set; }

    /// <summary>The links whose peers carry this topic.</summary>
    public IReadOnlyCollection<Link> Subscribers => _subscribers.Keys;

    /// <summary>A hub takes no entries from a site while their topic is full. The site keeps them.
    /// </summary>
    public bool IsPaused(Link link) =>
        topic.IsFull && options.Preset == GossipPreset.Hub && !_members.ContainsKey(link);

    /// <summary>
    /// Takes what peers offer, ask and answer, which of them carry the topic, and which are
    /// quarantined.
    /// </summary>
    public void Hear(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.DigestsReceived shown:
                Weigh(shown, now, outbox);
                break;
            case Signal.Received(var link, _, GossipMessage.PullRequest said, var bytes):
                Serve(link, said, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Refetch(_, var damaged):
                refetch.Ask(damaged, _sources, outbox);
                break;
            case Signal.Received(var link, _, GossipMessage.PullResponse said, var bytes)
                when said.Request == EntryRefetch.Request:
                refetch.Take(said.Entries, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Received(var link, _, GossipMessage.PullResponse said, var bytes)
                when said.Request == HistorySkipping.Request:
                Pulls.History.TakeAnswer(link, said.Starts, now);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.Received { Message: GossipMessage.PullResponse said } received:
                TakeResponse(received, said, now, outbox);
                break;
            case Signal.PullExpired expired:
                Expire(expired, now, outbox);
                break;
            case Signal.Subscribed subscribed:
                Note(subscribed, now, outbox);
                break;
            case Signal.PeerDown(var link, _):
                Drop(link);
                break;
            case Signal.PeerRestrictions restrictions:
                _restrictions = restrictions;
                break;
        }
    }

    /// <summary>
    /// The highest slot of a log that peers offer, and who was asked for this one.
    /// </summary>
    public (long Offered, Did? RequestedFrom) Trace(Dot dot)
    {
        var (offered, asked) = Pulls.Trace(dot);
        return (offered, asked is { } link ? _subscribers.GetValueOrDefault(link) : null);
    }

    private void Note(Signal.Subscribed subscribed, ClockReading now, Outbox outbox)
    {
        var (link, did, _, isSubscribed) = subscribed;
        if (isSubscribed && subscribed.SharesStore)
        {
            _subscribers[link] = did;
        }
        else if (isSubscribed)
        {
            _subscribers[link] = did;
            _sources.Add(link);
            if (subscribed.IsMember)
            {
                _members[link] = subscribed.KeepsLess;
            }

            _archives.Add(subscribed);
            Pulls.Add(subscribed);
            _unavailable.Meet(link, Pulls);

            // After a restart nothing else tells of the gaps that were there before.
            Review(topic.Logs.NotPacked.Select(state => state.Log), now, outbox);
        }
        else
        {
            Drop(link);
        }
    }

    private void Drop(Link link)
    {
        _subscribers.Remove(link);
        _sources.Remove(link);
        _members.Remove(link);
        _archives.Remove(link);
        Pulls.Drop(link);
        _unavailable.Forget(link);
        _catchUps.Remove((link, true));
        _catchUps.Remove((link, false));
    }

    /// <summary>
    /// Applies a changed policy: drops peers that may not read any more, and ends rounds that
    /// waited only for what is refused now.
    /// </summary>
    public void Keep(ReadAccess readers, Outbox outbox)
    {
        foreach (var (link, _) in _subscribers.Where(s => !readers.Allow(s.Value)).ToArray())
        {
            Drop(link);
        }

        foreach (var catchUp in _catchUps.Values.ToArray())
        {
            catchUp.Judge([.. catchUp.Open]);
            FinishIfDone(catchUp, outbox);
        }
    }

    /// <summary>
    /// Takes digests that differ from ours as offers; those of a round are tracked until caught up.
    /// </summary>
    private void Weigh(Signal.DigestsReceived shown, ClockReading now, Outbox outbox)
    {
        var (link, _, id, rows) = shown;
        if (!_subscribers.ContainsKey(link))
        {
            return;
        }

        if (!_sources.Contains(link))
        {
            topic.Next.Follows |= id is not null || rows.Any(IsAhead);
            Track(link, id, rows, outbox);
            return;
        }

        rows = _archives.Clip(link, rows);
        List<LogDigest> offered =
            [.. topic.Facts.IsFirstCopy ? _archives.WithoutPostponed(link, rows, now) : rows];
        if (id is not { } round)
        {
            offered.ForEach(digest => Pulls.OfferLater(link, digest, now));
            outbox.After(options.Times.PullGrace, new Signal.PullDue(topic.Id));
            return;
        }

        _archives.NoteFloors(link, rows);
        offered.ForEach(digest => Pulls.Offer(new(link, digest, IsHead: false), now, outbox));
        Review(TrackRevoked(rows), now, outbox);
        _unavailable.Note(link, rows, now);
        if (_unavailable.Patience < options.Times.RoundInterval
            && rows.Any(digest => digest.Holdings.Floor > 1))
        {
            // Otherwise the search would begin only with the next round.
            outbox.After(_unavailable.Patience, new Signal.PullDue(topic.Id));
        }

        Track(link, round, rows, outbox);
    }

    private void Track(Link link, RoundId? id, ImmutableArray<LogDigest> rows, Outbox outbox)
    {
        if (id is { } round)
        {
            var catchUp = new RoundCatchUp(topic, Pulls, link, round, rows);
            _catchUps[(link, round.IsOurs)] = catchUp;
            catchUp.Judge([.. catchUp.Open]);
            FinishIfDone(catchUp, outbox);
        }
    }

    private bool IsAhead(LogDigest shown) =>
        shown.Holdings.Last > (topic.Logs.GetValueOrDefault(shown.Log)?.Holdings.Last ?? 0);

    /// <summary>
    /// Starts to track revoked logs that a peer shows without any entry, and returns them. A digest
    /// shows no entries below an unrecoverable slot, so if that is the last slot before the cut,
    /// only a search finds the others. The policy names these logs, so a peer cannot invent any.
    /// </summary>
    private LogId[] TrackRevoked(IEnumerable<LogDigest> rows) =>
    [
        .. from digest in rows
           where digest.Holdings.Slots == 0 && !topic.Logs.ContainsKey(digest.Log)
               && topic.Permissions.RulingOn(digest.Log) is
               {
                   PermissionState: PermissionState.Admitted,
                   IsPolicyLog: false,
                   End: > 1 and < long.MaxValue,
               }
           select topic.LogOf(digest.Log).Log,
    ];

    /// <summary>
    /// Called when these logs changed on disk: reports the rounds that have caught up by it.
    /// </summary>
    public void Judge(IReadOnlyCollection<LogId> changed, ClockReading now, Outbox outbox)
    {
        Review(changed, now, outbox);
        if (_catchUps.Count == 0)
        {
            return;
        }

        foreach (var catchUp in _catchUps.Values.ToArray())
        {
            catchUp.Judge(changed);
            FinishIfDone(catchUp, outbox);
        }
    }

    /// <summary>Takes the slots that no connected peer could serve.</summary>
    public (LogId Log, IntervalSet Slots)[] TakeUnserved(ClockReading now) =>
        _unavailable.Take(_sources, Pulls, now);

    /// <summary>Whether <see cref="TakeUnserved"/> can return any slots in the next step.</summary>
    public bool MayGiveUpSlots(ClockReading now) => _unavailable.IsSearching(now);

    /// <summary>Compares a peer's claim about a slot with the stored header.</summary>
    public void Confirm(Signal.HeadersLookedUp found, LookupReason.OfClaim claim, Outbox outbox)
    {
        var seq = claim.Digest.Holdings.Head;
        var held = found.Headers.FirstOrDefault(h => h.Header.Seq == seq);
        var isSame = held is null || claim.Digest.HasHeadId(held.Id.Hash.Prefix);
        foreach (var catchUp in _catchUps.Values
            .Where(c => c.Link == claim.From).ToArray())
        {
            catchUp.Confirm(found.Log, seq, isSame);
            FinishIfDone(catchUp, outbox);
        }
    }

    private void TakeResponse(
        Signal.Received received, GossipMessage.PullResponse said, ClockReading now, Outbox outbox)
    {
        var (link, bytes) = (received.Link, received.Bytes);
        var pipeline = Pulls.PipelineOf(link);
        var pull = pipeline?.Finish(said.Request, now.Elapsed);
        if (pipeline is null || (pull is null && !pipeline.TakeLate(said.Request)))
        {
            if (said.Request > Pulls.Inherited)
            {
                outbox.Refuse(
                    RefusalCode.MessageUnexpected, $"{link}: an answer without a request");
            }

            outbox.Add(new Effect.Credit(link, bytes));
            return;
        }

        pipeline.Measure(said.Entries, received.PageBytes);
        ingest.TakeHeaders(link, said.Headers, outbox);
        if (ingest.Expect(said.Headers) is [_, ..] deleted)
        {
            // The round may have scheduled their search already, but it has set no timer.
            _unavailable.Review(deleted, now);
            outbox.After(_unavailable.Patience, new Signal.PullDue(topic.Id));
        }

        var before = topic.Next.Entries.Count;
        ingest.Take(link, said.Entries, said.Proofs, bytes, outbox);
        var admitted = topic.Next.EntriesFrom(before);
        if (topic.Name.IsInMemory)
        {
            admitted = MemoryAges.Adopt(topic, options, said, admitted, now);
        }
        else
        {
            Pulls.Ages.Adopt(link, said, admitted, topic.Next, now);
        }

        lanes.Take(link, admitted, now, outbox);
        Assess(link, pull, said, outbox);
        if (pull is not null)
        {
            AcceptPolicyEnds(link, pull, said, outbox);
        }
    }

    /// <summary>
    /// A closure for which the peer has no proof comes from its policy. Rounds do not wait for it:
    /// the peer may count a revocation that is void here.
    /// </summary>
    private void AcceptPolicyEnds(
        Link link, PendingPull pull, GossipMessage.PullResponse said, Outbox outbox)
    {
        LogId[] logs = topic.Name.IsPublic ? [] : [.. pull.Wants.Where(want => want.WantsProof)
            .Select(want => want.Log)
            .Except(said.Proofs.Where(proof => proof.Slot < topic.EndOf(proof.First.Header.Log))
                .Select(proof => proof.First.Header.Log))];
        if (logs.Length == 0)
        {
            return;
        }

        foreach (var catchUp in _catchUps.Values.Where(c => c.Link == link).ToArray())
        {
            catchUp.IgnoreEndsOf(logs);
            FinishIfDone(catchUp, outbox);
        }
    }

    /// <summary>
    /// Drops the peer's offers, until it repeats them, when an answer brought nothing that we could
    /// store. Answers to speculative requests are not judged. The request is null if it has
    /// expired, which was held against the peer already.
    /// </summary>
    private void Assess(
        Link link, PendingPull? pull, GossipMessage.PullResponse said, Outbox outbox)
    {
        if (pull is { IsHope: true })
        {
            Pulls.Renew(link, pull, said.Entries);
            return;
        }

        if (!topic.Name.IsPublic && pull?.Wants.All(want => want.WantsProof) == true)
        {
            return; // The end that a policy gives a log has no proof.
        }

        if (topic.Name.IsInMemory && said is { Entries: [], Headers: [], Proofs: [] })
        {
            SettleExpired(link, pull is null ? [] : Pulls.DropExpired(link, pull), outbox);
            return;
        }

        var isUseful = !said.Headers.IsEmpty || !said.Proofs.IsEmpty || said.Entries.Any(IsHeld);
        if (!isUseful && pull is null or { IsExcused: true })
        {
            return;
        }

        outbox.Answered(link, said, isUseful);
        if (!isUseful)
        {
            Pulls.Distrust(link);
        }
    }

    /// <summary>A round does not wait for entries that have expired since the peer showed them.
    /// </summary>
    private void SettleExpired(Link link, LogId[] logs, Outbox outbox)
    {
        foreach (var catchUp in _catchUps.Values.Where(c => c.Link == link).ToArray())
        {
            Array.ForEach(logs, catchUp.Settle);
            FinishIfDone(catchUp, outbox);
        }
    }

    private void Expire(Signal.PullExpired timer, ClockReading now, Outbox outbox)
    {
        var (_, link, number) = timer;
        if (Pulls.PipelineOf(link) is not { } pipeline || pipeline.Find(number) is not { } pull)
        {
            return;
        }

        if (now.Elapsed < pull.Due)
        {
            outbox.After(pull.Due - now.Elapsed, timer);
            return;
        }

        pipeline.Expire(pull);
        if (pull.IsHope)
        {
            Pulls.Retry(link, pull);
        }
        else if (!pull.IsExcused)
        {
            Pulls.Distrust(link); // Others are asked first, whoever was slow.
            if (!LocalHealth.WasHeldUp(pull.Due, now.Elapsed))
            {
                outbox.Count(Counter.PullsExpired);
                outbox.PromiseBroken(link,
                    $"it did not answer pull {number} for entries that it had offered");
            }
        }
    }

    /// <summary>Clips a request to what may be served: held, and before the closure.</summary>
    private void Serve(Link link, GossipMessage.PullRequest said, ClockReading now, Outbox outbox)
    {
        if (!_subscribers.ContainsKey(link))
        {
            outbox.Refuse(RefusalCode.MessageUnexpected,
                $"{link}: a pull for a topic that the peer has not joined");
            return;
        }

        var wants = ImmutableArray.CreateBuilder<WantedEntries>();
        var proofs = ImmutableArray.CreateBuilder<ClosureProof>();
        var revocations = ImmutableArray.CreateBuilder<Entry>();
        foreach (var want in said.Wants)
        {
            if (topic.Logs.TryGetValue(want.Log, out var state))
            {
                wants.Add(want with
                {
                    Entries = want.Entries.Intersect(state.Held),
                    Headers =
                    [
                        .. want.Headers.Where(s => state.Holds(s) || s == state.Holdings.Head),
                        .. InPlaceOfProof(want, state),
                    ],
                });
                if (want.WantsProof)
                {
                    if (state.Closure is { } closure)
                    {
                        proofs.Add(closure.Proof);
                    }

                    revocations.AddRange(topic.Policy.EvidenceOf(state));
                }
            }
        }

        var within = _members.ContainsKey(link) ? said.WantsStartsWithin : default;
        outbox.Add(new Effect.ServePull(
            link, topic.Id, said.Request, wants.DrainToImmutable(), proofs.DrainToImmutable())
        {
            Revocations = InTurn(revocations.DrainToImmutable()),
            BytesMax = said.BytesMax,
            WantsAges = said.WantsAges,
            WantsStartsWithin = topic.Name.IsInMemory ? default : within,
            Starts = within.Keep > TimeSpan.Zero && Starts is not null
                ? Starts.Find(within, MemoryLimits.Of(topic, options).Keep, now.Elapsed)
                : [],
            NeedsOwnLogsCopied = !_members.GetValueOrDefault(link),
        });
    }

    /// <summary>
    /// The slot of a header to send for a log without a proof. A peer excuses an empty answer only
    /// if it asked for nothing but proofs, and it may also ask for entries that a revocation has
    /// cut off here since they were offered.
    /// </summary>
    private long[] InPlaceOfProof(WantedEntries want, LogState state) =>
        want.WantsProof && !topic.Name.IsPublic && state is { Closure: null, Held.IsEmpty: false }
            ? [state.Held[0].First]
            : [];

    /// <summary>Begins each answer elsewhere if the entries do not fit one page.</summary>
    private ImmutableArray<Entry> InTurn(ImmutableArray<Entry> entries)
    {
        var (fitting, room) = (0, options.Sizes.PageBytesMax);
        while (fitting < entries.Length && (room -= entries[fitting].Size) > 0)
        {
            fitting++;
        }

        if (fitting == entries.Length)
        {
            return entries;
        }

        _turn = (_turn + Math.Max(1, fitting / 2)) % entries.Length;
        return [.. entries[_turn..], .. entries[.._turn]];
    }

    /// <summary>
    /// Sets a timer for new gaps: no round wakes a topic of which both sides lack the same.
    /// </summary>
    private void Review(IEnumerable<LogId> changed, ClockReading now, Outbox outbox)
    {
        if (_unavailable.Review(changed, now))
        {
            outbox.After(_unavailable.Patience, new Signal.PullDue(topic.Id));
        }
    }

    private void FinishIfDone(RoundCatchUp catchUp, Outbox outbox)
    {
        if (catchUp.IsDone)
        {
            _catchUps.Remove((catchUp.Link, catchUp.Round.IsOurs));
            erasures.Finish(catchUp.Link, catchUp.Round, outbox);
        }
    }

    private bool IsPassedOver(Link link) =>
        _restrictions.PassesOver(_subscribers[link], _sources.Select(each => _subscribers[each]));

    private bool IsHeld(Entry entry) =>
        topic.Logs.TryGetValue(entry.Header.Log, out var state)
        && (state.Holds(entry.Header.Seq)
            || (topic.Name.IsInMemory && entry.Header.Seq < state.Floor));
}
