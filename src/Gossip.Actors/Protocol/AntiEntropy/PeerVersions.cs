namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Holdings that one peer last claimed in one topic: a claim, never our possession.
/// </summary>
internal sealed class PeerVersions(Did did, TopicVersions topic, OwnHeadHistory own)
{
    /// <summary>Claims remembered, about 16 MiB; of other logs the peer is told all.</summary>
    private const int ClaimsMax = 65_536;

    /// <summary>Ranges above gaps in all claims, 16 MiB; of the others only the head counts.
    /// </summary>
    private const int RangesMax = 1 << 20;

    private readonly Dictionary<LogId, LogClaim> _claims = [];

    /// <summary>
    /// Logs that changed here, or that the peer claimed, since a round last found both equal.
    /// </summary>
    private readonly HashSet<LogId> _changed = [];

    private readonly SortedDictionary<LogId, long> _heldOfOurs = [];
    private readonly SortedSet<LogId> _news = [];
    private readonly PeerDelivery _delivery = new();
    private readonly ProvenSlots _proven = new();

    /// <summary>Slots held here that the peer has neither claimed nor written itself.</summary>
    private long _behind;

    private int _ranges;

    /// <summary>The peer's claim of an own entry whose commit was still running here.</summary>
    private LogDigest? _earlyClaim;

    private bool _wasCounted = true;
    private bool _isEqual;
    private long _comparedAt;

    public Did Did => did;

    /// <summary>What the peer has and this node lacks.</summary>
    public PeerBacklog Backlog { get; } = new(did, topic);

    /// <summary>Whether this node dialled the peer.</summary>
    public required bool IsDialled { get; init; }

    /// <inheritdoc cref="GossipMessage.Hello.IsBasic"/>
    public bool IsBasic { get; init; }

    /// <summary>Whether the link is outside the topic's mesh.</summary>
    public bool IsOutside { get; set; }

    /// <summary>Limits the heads that the peer is told; null until there are any.</summary>
    public HeadsThrottle? Throttle { get; set; }

    /// <inheritdoc cref="Signal.Subscribed.KeepsLess"/>
    public bool KeepsLess { get; set; }

    /// <inheritdoc cref="Signal.Subscribed.HasNoDisk"/>
    public bool HasNoDisk { get; set; }

    /// <inheritdoc cref="Signal.Subscribed.IsMember"/>
    public bool IsMember { get; set; }

    /// <summary><see cref="Peer.ServiceName"/>, if this node has a seat.</summary>
    public string? Service { get; set; }

    public bool LacksRequiredDisk => HasNoDisk && topic.RequiresDisk;

    /// <summary>Whether this node may rely on the peer to keep what it holds.</summary>
    public bool CountsAsCopy => !KeepsLess && !LacksRequiredDisk;

    /// <summary>This node's logs in which the peer's head covers slots that do not count yet.
    /// </summary>
    public IEnumerable<LogId> OwnLogsAwaitingDelivery => _heldOfOurs
        .Where(held => LastCountedOf(held.Key) < held.Value
            || FirstReleasedOf(held.Key) > (topic.Name.IsInMemory
                ? held.Value
                : topic.FloorOf(held.Key)))
        .Select(held => held.Key);

    /// <summary>Times the heads of the peer's own logs; null until it is needed.</summary>
    public AuthorHeads? OwnHeads { get; set; }

    /// <summary>Whether a limit holds back heads for the peer.</summary>
    public bool HasUntoldHeads =>
        Throttle is { IsWaiting: true } || OwnHeads is { IsWaiting: true };

    /// <summary>How far the peer is behind this node.</summary>
    public LagView Lag => new(did.ToString(), _behind, _isEqual && _behind == 0, _comparedAt);

    /// <summary>Counts the logs that this node holds when the peer connects.</summary>
    public void CountAll()
    {
        // The first round claims them all, and growing step by step would leave unused capacity.
        _claims.EnsureCapacity(Math.Min(topic.Rows.Count, ClaimsMax));
        _changed.EnsureCapacity(topic.Rows.Count);
        foreach (var digest in topic.Rows.Values)
        {
            Count(null, digest);
        }
    }

    /// <summary>
    /// Called when a log of this node changes, or is new: what is counted log by log costs nothing
    /// in a topic of many.
    /// </summary>
    public void Count(LogDigest? before, LogDigest? now)
    {
        _behind += Lacks(now) - Lacks(before);
        if ((now ?? before) is { Log: var log })
        {
            _changed.Add(log);
        }
    }

    public void Claim(
        IEnumerable<LogDigest> rows, bool showsDelivery = true, bool showsFloors = true)
    {
        foreach (var digest in rows)
        {
            RecordDelivery(digest, showsDelivery);
            var mine = topic.Rows.GetValueOrDefault(digest.Log);

            // Most claims repeat what this node holds, and then share its objects.
            var log = mine?.Log ?? digest.Log;
            var holdings = mine?.Holdings == digest.Holdings ? mine.Holdings : digest.Holdings;
            if (showsFloors)
            {
                RecordShown(log, holdings);
            }

            // A round shows what was held when it began: heads may have told more since.
            if (digest.ClosedAt is null && ClaimOf(log).Head > holdings.Head)
            {
                continue;
            }

            // A log may have been closed since: the peer refuses what it showed as equal before.
            if (!own.IsOwn(did) && own.Confirms(digest) && mine?.End > holdings.Head)
            {
                RecordOwn(digest, showsFloors);
            }

            if (HasRoomFor(log))
            {
                _behind -= Lacks(mine);
                _ranges -= ClaimOf(log).Islands.Count;
                var held = holdings.Lowest(RangesMax - _ranges);
                _claims[log] = _claims.GetValueOrDefault(log) with { Held = held };
                _ranges += held.Islands.Count;
                _behind += Lacks(mine);
                _changed.Add(log);
            }
        }
    }

    /// <summary>
    /// Keeps a claim of the next slot of an own log until that slot is durable here. Returns false
    /// for any other claim. If the entry is lost here, a round finds it.
    /// </summary>
    public bool TryDeferClaim(LogDigest claim)
    {
        if (!own.IsOwn(claim.Log.Author) || claim.ClosedAt is not null
            || claim.Holdings.Head != topic.Rows.GetValueOrDefault(claim.Log)?.Holdings.Head + 1)
        {
            return false;
        }

        _earlyClaim = claim;
        return true;
    }

    /// <summary>Applies a deferred claim for a log that grew; false if there is none.</summary>
    public bool TryApplyDeferredClaim(LogId log)
    {
        if (_earlyClaim is not { } claim || claim.Log != log)
        {
            return false;
        }

        _earlyClaim = null;
        Claim([claim]);
        return true;
    }

    /// <summary>Forgets all that the peer claimed.</summary>
    public void ForgetAll()
    {
        _claims.Clear();
        _ranges = 0;
        _news.UnionWith(_heldOfOurs.Keys);
        _heldOfOurs.Clear();
        _proven.ForgetAll();
    }

    /// <summary>Forgets what the peer claimed of a log that has no digest here.</summary>
    public void Forget(LogId log)
    {
        _ranges -= ClaimOf(log).Islands.Count;
        _claims.Remove(log);
        _changed.Remove(log);
        _delivery.Forget(log);
        _proven.Forget(log);
        if (_heldOfOurs.Remove(log))
        {
            _news.Add(log);
        }
    }

    /// <summary>
    /// Returns the first slot for which the peer's head proves that it has the entry. In a memory
    /// topic, a head also covers entries that had expired before the peer could fetch them.
    /// </summary>
    public long FirstCountedOf(LogId log) => !topic.Name.IsInMemory ? _proven.FirstHeldOf(log)
        : Math.Max(_claims.GetValueOrDefault(log).Held?.Floor ?? Dot.SeqMax, topic.FloorOf(log));

    /// <inheritdoc cref="ProvenSlots.FirstReleasedOf"/>
    public long FirstReleasedOf(LogId log) =>
        topic.Name.IsInMemory ? FirstCountedOf(log) : _proven.FirstReleasedOf(log);

    /// <summary>Called after each round, with the monotonic time.</summary>
    public void ReviewFloors(TimeSpan now)
    {
        if (_proven.HasDoubts())
        {
            _news.UnionWith(_proven.ReviewFloors(now));
            _news.UnionWith(_proven.CountDeleted(topic));
        }
    }

    /// <summary>
    /// Takes the changed heads up to which the peer can deliver our own logs. They are 0 for a peer
    /// that does not count as a copy.
    /// </summary>
    public IEnumerable<KeyValuePair<LogId, long>> TakeHeld()
    {
        if (_wasCounted != CountsAsCopy)
        {
            _wasCounted = CountsAsCopy;
            _news.UnionWith(_heldOfOurs.Keys);
        }

        var held = _news.Count == 0 ? [] : _news
            .Select(log => KeyValuePair.Create(log, CountsAsCopy ? LastCountedOf(log) : 0))
            .ToArray();
        _news.Clear();
        return held;
    }

    /// <summary>
    /// Whether the peer has stored an entry and all that precedes it. Its author may have lost its
    /// store, so it counts without a claim only if it cannot be asked for one.
    /// </summary>
    public bool CanDeliver(Dot dot) =>
        (dot.Seq <= _delivery.UpTo(dot.Log, ClaimOf(dot.Log).Head)
            && dot.Seq >= FirstCountedOf(dot.Log) && !MayHaveSkipped(dot))
        || (dot.Log.Author.Equals(did) && (IsBasic || !HasRoomFor(dot.Log)));

    public Holdings ClaimOf(LogId log) => _claims.GetValueOrDefault(log).Held ?? Holdings.None;

    public bool Wrote(LogDigest digest) => digest.Log.Author.Equals(did);

    /// <summary>Whether the peer has neither written nor claimed what this digest shows.</summary>
    public bool MayLack(LogDigest digest) => !Wrote(digest) && !HasClaimed(digest);

    private bool HasClaimed(LogDigest digest) =>
        digest.ClosedAt is null
        && _claims.GetValueOrDefault(digest.Log).Held is { } claim
        && digest.Holdings.SlotsBeyond(claim) == 0
        && digest.Holdings.Floor >= claim.Floor;

    /// <summary>
    /// Takes what the peer has shown in a round, or this node's own digests if a round found both
    /// equal at the time <paramref name="equalAt"/> (Unix milliseconds). Of those only the ones are
    /// looked at that changed: a round between equal nodes costs no scan.
    /// </summary>
    public void Learn(IEnumerable<LogDigest> digests, long? equalAt)
    {
        if (digests is not EqualDigests equal)
        {
            Claim(digests, showsDelivery: false);
        }
        else if (_changed.Count > 0)
        {
            ClaimChanged(equal);
        }

        (_isEqual, _comparedAt) = (equalAt is not null, equalAt ?? _comparedAt);
    }

    /// <summary>
    /// The peer has all that this node had, so what was delivered here counts for it too. If it
    /// still waits, then for an entry that this node cannot give it.
    /// </summary>
    private void ClaimChanged(EqualDigests equal)
    {
        Claim(
            [.. _changed.Select(equal.Of).OfType<LogDigest>().Select(AsProvenByRound)],
            showsFloors: false);
        _changed.RemoveWhere(log => !topic.Rows.TryGetValue(log, out var mine)
            || equal.Of(log) == mine);
        _changed.TrimExcess(_changed.Count + ActiveLogs.CountMax);
    }

    /// <summary>
    /// Equal roots say nothing of floors, and in a memory topic they also become equal when entries
    /// expire. There, only a floor that the peer has shown with this head proves an entry.
    /// </summary>
    private LogDigest AsProvenByRound(LogDigest mine)
    {
        if (!topic.Name.IsInMemory)
        {
            return mine;
        }

        var (head, shown) = (mine.Holdings.Head, ClaimOf(mine.Log));
        var floor = shown.Head == head ? shown.Floor : head + 1;
        return mine with { Holdings = new(floor, head, mine.Holdings.Islands) };
    }

    /// <summary>Records a claim of one of this node's logs.</summary>
    private void RecordOwn(LogDigest claim, bool showsFloor)
    {
        var (log, floor, head) = (claim.Log, claim.Holdings.Floor, claim.Holdings.Head);
        Invariant.Holds(
            head < topic.Rows[log].End && !own.IsOwn(did),
            $"{log}#{head} is acknowledged past its end, or by this node's own key");
        var isNews = _heldOfOurs.GetValueOrDefault(log) != head;
        if (topic.Name.IsInMemory)
        {
            isNews |= Math.Max(floor, topic.FloorOf(log)) < FirstCountedOf(log);
        }
        else if (showsFloor || IsBasic)
        {
            // An equal round shows no floors, and a basic peer cannot be asked.
            isNews |= _proven.Record(log, showsFloor ? floor : _proven.FloorOf(log), head);
        }

        if (isNews)
        {
            _heldOfOurs[log] = head;
            _news.Add(log);
        }
    }

    private void RecordShown(LogId log, Holdings shown)
    {
        if (HasRoomFor(log) && !own.IsOwn(log.Author) && shown.Head >= ShownOf(log).Head)
        {
            _claims[log] = _claims.GetValueOrDefault(log) with { Shown = shown.Lowest(0) };
        }
    }

    private Holdings ShownOf(LogId log) => _claims.GetValueOrDefault(log).Shown ?? Holdings.None;

    /// <summary>
    /// Applies the rule of <see cref="ProvenSlots"/> to the durable log of another author. A basic
    /// peer cannot be asked for its floor, so the last one that it showed counts.
    /// </summary>
    private bool MayHaveSkipped(Dot dot)
    {
        var shown = ShownOf(dot.Log);
        return !topic.Name.IsInMemory && !own.IsOwn(dot.Log.Author)
            && dot.Seq >= topic.FloorOf(dot.Log)
            && (dot.Seq < shown.Floor || (!IsBasic && dot.Seq > shown.Head));
    }

    private long LastCountedOf(LogId log) => _delivery.UpTo(
        log, topic.Name.IsInMemory ? _heldOfOurs.GetValueOrDefault(log) : _proven.HeadOf(log));

    private bool HasRoomFor(LogId log) => _claims.Count < ClaimsMax || _claims.ContainsKey(log);

    /// <summary>A basic peer counts for all that it has stored.</summary>
    private void RecordDelivery(LogDigest claim, bool showsDelivery)
    {
        if (IsBasic || !(HasRoomFor(claim.Log) || own.Confirms(claim)))
        {
            return;
        }

        var heldOfOurs = _heldOfOurs.GetValueOrDefault(claim.Log);
        var formerHead = Math.Max(heldOfOurs, ClaimOf(claim.Log).Head);
        if (_delivery.Record(claim, formerHead, showsDelivery) && heldOfOurs > 0)
        {
            _news.Add(claim.Log);
        }
    }

    private long Lacks(LogDigest? digest) => digest is null || Wrote(digest)
        ? 0
        : digest.Holdings.SlotsBeyond(ClaimOf(digest.Log));

    /// <param name="Held">What the peer last claimed to hold.</param>
    /// <param name="Shown">
    /// The floor and the head that the peer has shown together, in a log of another author. An
    /// equal round raises a claim, but does not show what the peer has skipped.
    /// </param>
    private readonly record struct LogClaim(Holdings? Held, Holdings? Shown);
}
