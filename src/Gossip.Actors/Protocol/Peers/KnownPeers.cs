using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Signed addresses of nodes, this one's included: the newest of each. They are numbered in the
/// order in which they were learned, so that a peer can ask for what is new since it last asked.
/// </summary>
internal sealed class KnownPeers(
    LocalNode self, ISigner signer, GossipDiscoveryOptions options)
{
    /// <summary>Longest time for which an unreachable peer is not dialled.</summary>
    private static readonly TimeSpan SetAsideMax = TimeSpan.FromHours(1);

    private readonly SortedDictionary<Did, KnownPeer> _all = [];

    /// <summary>
    /// The last number given. It begins at the time in Unix milliseconds, so that after a restart
    /// numbers go on above those that peers remember.
    /// </summary>
    private long _last;

    /// <summary>Time of the newest record of this node that others have, from an earlier run.
    /// </summary>
    private long _ownTimeMax;

    /// <summary>Changes with every record that is learned or forgotten.</summary>
    public long Version { get; private set; }

    /// <summary>What is kept: who is unreachable now may be back after a restart.</summary>
    public IEnumerable<PeerRecord> All =>
        _all.Values.Where(known => !known.IsRemoved).Select(known => known.Record);

    /// <summary>What others are told: not who was unreachable last.</summary>
    public IEnumerable<PeerRecord> Reachable => Shared.Select(known => known.Record);

    public bool Has(Did did) => _all.ContainsKey(did);

    private IEnumerable<KnownPeer> Shared => _all.Values.Where(known => known.Failures == 0);

    /// <summary>The records of other nodes, without those that were unreachable lately.</summary>
    public ImmutableArray<PeerRecord> Dialable(ClockReading now) =>
    [
        .. _all.Values
            .Where(known => !known.IsRemoved && known.SetAsideUntil <= now.Elapsed)
            .Select(known => known.Record)
            .Where(record => !record.Did.Equals(self.Did)),
    ];

    /// <summary>
    /// Signs this node's address, if others can dial it: at the start, and once a day from then on.
    /// </summary>
    public void Renew(ClockReading now)
    {
        var isDue = !_all.TryGetValue(self.Did, out var own)
            || now.UnixMilliseconds - own.Number >= PeerRecord.RenewInterval.TotalMilliseconds;
        if (isDue && PeerRecord.IsReachable(self.ListenAddress, self.ListenAddress))
        {
            var time = Math.Max(now.UnixMilliseconds, _ownTimeMax + 1);
            Add(PeerRecord.Sign(self, signer, time), self.Did, now);
        }
    }

    /// <summary>
    /// Adds what a peer told; returns whether the node was unknown. The signature is checked last,
    /// and only of what is not known yet.
    /// </summary>
    public bool Learn(PeerRecord record, Did source, ClockReading now, Outbox outbox)
    {
        var known = _all.GetValueOrDefault(record.Did);
        if (record.Network != self.Network
            || record.Time <= (known?.Record.Time ?? Oldest(now))
            || !PeerRecord.IsReachable(record.Address, self.ListenAddress)
            || (known is null && !HasRoom(source, outbox)))
        {
            return false;
        }

        // It is the node that this one has replaced. Nothing would ever find it unreachable.
        if (record.Address == self.ListenAddress && !record.Did.Equals(self.Did))
        {
            return false;
        }

        if (!record.IsSigned(signer))
        {
            outbox.Refuse(
                RefusalCode.PeerRecordInvalid,
                $"{source.Tail}: the address of {record.Did.Tail} is not signed by that node");
            return false;
        }

        if (record.Did.Equals(self.Did))
        {
            // Not news, but this node's next record must be newer, or nobody would take it.
            _ownTimeMax = record.Time;
            return false;
        }

        // A node could sign a new address every moment: only a new node is worth asking on.
        Add(record, known?.Source ?? source, now);
        return known is null;
    }

    /// <summary>
    /// Notes that nobody answers at an address. It is told to no peer, and dialled again after a
    /// while, which doubles.
    /// </summary>
    public void SetAside(PeerRecord record, ClockReading now)
    {
        if (_all.TryGetValue(record.Did, out var known) && known.Record.Equals(record))
        {
            var time = Backoff.Delay(options.Interval, known.Failures++, SetAsideMax);
            known.SetAsideUntil = now.Elapsed + time;
            Version++;
        }
    }

    /// <summary>
    /// Stops dialling, sharing and saving a node's address, until it connects or signs a new one.
    /// The record stays in memory, so that it is not learned from peers again.
    /// </summary>
    public void Remove(Did did)
    {
        if (_all.TryGetValue(did, out var known) && !did.Equals(self.Did))
        {
            known.IsRemoved = true;
            known.Failures++;
            Version++;
        }
    }

    /// <summary>Lets all that were set aside be dialled at once.</summary>
    public void Retry()
    {
        foreach (var known in _all.Values.Where(k => k.SetAsideUntil > TimeSpan.Zero))
        {
            known.SetAsideUntil = TimeSpan.Zero;
            Version++;
        }
    }

    /// <summary>Notes that a peer is there. Others are told again, if it was unreachable.</summary>
    public void Reach(Did did, ClockReading now)
    {
        if (_all.TryGetValue(did, out var known) && known.Failures > 0)
        {
            Add(known.Record, known.Source, now);
        }
    }

    /// <summary>Forgets records that their nodes have not renewed.</summary>
    public void RemoveExpired(ClockReading now)
    {
        var oldest = Oldest(now);
        foreach (var (did, known) in _all
            .Where(k => Math.Min(k.Value.Record.Time, k.Value.Number) <= oldest).ToArray())
        {
            _all.Remove(did);
            Version++;
        }
    }

    /// <summary>Answers a peer that asks who is known.</summary>
    public GossipMessage.PeersResponse Page(GossipMessage.PeersRequest request)
    {
        var from = request is { From: 0, IsOlder: true } ? _last + 1 : request.From;
        KnownPeer[] page =
        [
            .. (request.IsOlder
                ? Shared.Where(k => k.Number < from).OrderByDescending(k => k.Number)
                : Shared.Where(k => k.Number > from).OrderBy(k => k.Number))
                .Take(WireLimits.PeersMax),
        ];
        var isLast = page.Length < WireLimits.PeersMax;
        var through = request.IsOlder && isLast ? 0 : page is [.., var last] ? last.Number : from;
        return new(from, through, [.. page.Select(known => known.Record)]);
    }

    private void Add(PeerRecord record, Did source, ClockReading now)
    {
        _last = Math.Max(_last + 1, now.UnixMilliseconds);
        _all[record.Did] = new(record, source, _last);
        Version++;
    }

    /// <summary>
    /// Whether one more peer may be learned from a source. When all places are taken, it gets that
    /// of an unreachable one.
    /// </summary>
    private bool HasRoom(Did source, Outbox outbox)
    {
        if (_all.Values.Count(known => known.Source.Equals(source)) >= options.PeersPerSourceMax)
        {
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.KnownPeersPerSource, 1,
                $"{source.Tail}: it sent too many peer addresses"));
            return false;
        }

        if (_all.Count < options.PeersMax)
        {
            return true;
        }

        if (_all.Values.MaxBy(known => known.Failures) is { Failures: > 0 } worst)
        {
            return _all.Remove(worst.Record.Did);
        }

        outbox.Add(new Effect.RecordLimitReached(
            LimitKind.KnownPeers, 1,
            $"{source.Tail}: the list of known peers is full ({_all.Count})"));
        return false;
    }

    private static long Oldest(ClockReading now) =>
        now.UnixMilliseconds - (long)PeerRecord.Lifetime.TotalMilliseconds;

    /// <summary>A record, who told it first, and its number.</summary>
    private sealed record KnownPeer(PeerRecord Record, Did Source, long Number)
    {
        /// <summary>How often in a row it was found unreachable.</summary>
        public int Failures { get; set; }

        public TimeSpan SetAsideUntil { get; set; }

        public bool IsRemoved { get; set; }
    }
}
