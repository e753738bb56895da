using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Decides which peers to connect to. Dials the bootstrap addresses, discovered ones and those of
/// members, again and again with backoff and jitter, and known peers until enough are connected;
/// keeps one link per peer.
/// </summary>
internal sealed class PeerBook(
    LocalNode self,
    GossipOptions options,
    Random random,
    ImmutableArray<string> discovered) : IStateMachine
{
    // Failures reported per address until it connects; a peer there may make up reasons.
    private const int FailuresMax = 8;

    // Some seconds: a known peer that does not answer gives its place to another.
    private const int KnownPeerDialsMax = 5;

    // So many peers behind one address are enough to learn of all the others.
    private const int LinksPerAddressMax = 8;

    // In multiples of redial-max: the longest wait before an address is tried that works, but may
    // lead to further nodes. Each try costs both sides a handshake.
    private const int SharedWaitMax = 6;
    private const int UnsharedWaitMax = 60;

    // A visitor can learn of thousands of peers in this time, and dials them from then on.
    private static readonly TimeSpan VisitTime = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<string, DialTarget> _targets = new(StringComparer.Ordinal);
    private readonly SortedDictionary<Link, (Peer Peer, long Since)> _links = [];
    private Signal.PeerRestrictions _restrictions = Signal.PeerRestrictions.None;
    private readonly DuplicateIdentities _duplicates = new(self);
    private readonly DialCandidates _candidates = new(self, options, random);
    private readonly PeerDepartures _departures = new(self, options.Times);
    private bool _isAbsenceCheckDue;

    private Peer[] Connected => [.. _links.Values.Select(l => l.Peer)];

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                DialBootstrap(outbox);
                break;
            case Signal.PeerUp(var link, var peer):
                Meet(link, peer, now, outbox);
                break;
            case Signal.PeerDown(var link, var reason):
                Part(link, reason, now, outbox);
                break;
            case Signal.DialFailed failed:
                Fail(failed, outbox);
                break;
            case Signal.PeerRestrictions restrictions:
                Heed(restrictions, outbox);
                break;
            case Signal.RedialDue(var address, var attempt):
                Redial(address, attempt, outbox);
                break;
            case Signal.ProbeDue(var address):
                Probe(address, outbox);
                break;
            case Signal.MemberAddresses(_, var members):
                DialMembers(members, outbox);
                break;
            case Signal.Discovered(var address, var holder):
                DialDiscovered(address, holder, outbox);
                break;
            case Signal.AddressExpired(var address):
                Expire(address);
                break;
            case Signal.RemovalAsked(var peer):
                Remove([new((ulong)random.NextInt64(), peer, TimeSpan.Zero)], null, now, outbox);
                break;
            case Signal.Received(var link, _, GossipMessage.PeerRemovals(var all), var bytes):
                Remove(all, link, now, outbox);
                outbox.Add(new Effect.Credit(link, bytes));
                break;
            case Signal.AbsenceCheckDue:
                ForgetVanished(now, outbox);
                break;
            case Signal.PeersKnown(var peers):
                _candidates.Known = peers;
                break;
            case Signal.VisitOver(var link):
                EndVisit(link, outbox);
                break;
            case Signal.ResendState or Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }

        DialKnown(outbox);
        outbox.Add(new Effect.Show(new StatusView.Peers(Look())
        {
            Connected = [.. Connected],
            Absent = _departures.Absent,
        }));
    }

    /// <summary>Stops dialling a discovered address. An open link stays.</summary>
    private void Expire(string address)
    {
        if (_targets.TryGetValue(address, out var target) && IsDiscovered(target))
        {
            _targets.Remove(address);
        }

        _candidates.Known = _candidates.Known.RemoveAll(k => k.Address == address);
    }

    /// <summary>Applies the removals that are new here, and passes them on to members.</summary>
    private void Remove(
        ImmutableArray<PeerRemoval> removals, Link? source, ClockReading now, Outbox outbox)
    {
        var news = new List<PeerRemoval>();
        foreach (var removal in removals)
        {
            if (_departures.Add(removal, now) is not { } gone)
            {
                continue;
            }

            // This node may know the peer only from its list of addresses.
            news.Add(removal);
            var unmet = _candidates.Known.Where(k => k.Address == removal.Peer).Select(k => k.Did)
                .Concat(Did.TryParse(removal.Peer, out var did, out _) ? [did] : [])
                .Where(peer => !_departures.Expects(peer));
            gone.Union(unmet).ToList().ForEach(peer => Forget(peer, outbox));
            if (!IsInUse(removal.Peer))
            {
                Expire(removal.Peer);
            }
        }

        foreach (var (link, (peer, _)) in _links)
        {
            if (news.Count > 0 && peer.IsMember && link != source)
            {
                outbox.Send(link, new GossipMessage.PeerRemovals([.. news]));
            }
        }
    }

    private void ForgetVanished(ClockReading now, Outbox outbox)
    {
        _isAbsenceCheckDue = false;
        var absent = _departures.Absent.ToDictionary(peer => peer.Did);
        foreach (var did in _departures.TakeVanished(now))
        {
            if (absent[did].Service is null)
            {
                Forget(did, outbox, isPresumed: true);
                continue;
            }

            // It may only be behind a partition, so its address is still dialed.
            outbox.Tell(new Signal.PeerForgotten(did) { KeepsAddress = true });
            outbox.Add(new Effect.Show(new StatusView.Departure(did)));
        }

        CheckAbsencesLater(now, outbox);
    }

    /// <summary>One timer serves all peers, because anybody can connect with many keys.</summary>
    private void CheckAbsencesLater(ClockReading now, Outbox outbox)
    {
        if (!_isAbsenceCheckDue && _departures.FindNextVanishing() - now.Elapsed is { } wait)
        {
            // The timer cannot be moved, and an instance of another service can vanish sooner.
            var waitMax = options.Times.PartitionThreshold / 3;
            wait = options.HasSeat && wait > waitMax ? waitMax : wait;
            _isAbsenceCheckDue = true;
            outbox.After(
                wait > GossipTimeoutOptions.Shortest ? wait : GossipTimeoutOptions.Shortest,
                new Signal.AbsenceCheckDue());
        }
    }

    /// <summary>
    /// Forgets a peer. Its address is dialled on only if the settings name it. A peer that is only
    /// presumed to be gone may be behind a partition, so a discovered address stays as well.
    /// </summary>
    private void Forget(Did peer, Outbox outbox, bool isPresumed = false)
    {
        Invariant.Holds(!_departures.Expects(peer), "a peer that is expected is not forgotten");
        foreach (var target in _targets.Values.Where(t => peer.Equals(t.Peer?.Did)).ToArray())
        {
            target.Peer = null;
            if (!isPresumed && !IsInUse(target.Address))
            {
                Expire(target.Address);
            }
        }

        _candidates.Known = _candidates.Known.RemoveAll(k => k.Did.Equals(peer));
        outbox.Tell(new Signal.PeerForgotten(peer));
        outbox.Add(new Effect.Show(new StatusView.Departure(peer) { IsPresumed = isPresumed }));
    }

    private bool IsInUse(string address) => _links.Values.Any(
        l => l.Peer.ListenAddress == address || l.Peer.DialedAddress == address);

    private void DialBootstrap(Outbox outbox)
    {
        foreach (var address in options.Bootstrap)
        {
            Dial(new(address), outbox);
        }

        discovered.ToList().ForEach(address => DialDiscovered(address, null, outbox));
    }

    /// <summary>
    /// Dials a discovered address. When there are as many targets as connections allowed, it takes
    /// the place of the discovered one that failed most often.
    /// </summary>
    private void DialDiscovered(string address, Did? holder, Outbox outbox)
    {
        if (_targets.Count >= options.Sizes.ConnectionsMax
            && !_targets.ContainsKey(address)
            && _targets.Values.Where(t => IsDiscovered(t) && t.State == TargetState.Waiting)
                .MaxBy(t => t.Attempts) is { } worst)
        {
            _targets.Remove(worst.Address);
        }

        if (_targets.Count < options.Sizes.ConnectionsMax || _targets.ContainsKey(address))
        {
            Dial(new(address) { Peer = ConnectedAt(address, holder) }, outbox);
        }
        else
        {
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.Connections, 1,
                $"no connection is made to {address}, because there are too many others"));
        }
    }

    private bool IsDiscovered(DialTarget target) =>
        target.Wanted is null && !options.Bootstrap.Contains(target.Address);

    /// <summary>
    /// Dials the members of a topic at the addresses in its policy, where they must prove their
    /// identity. An address that is dialled anyway stays as it is.
    /// </summary>
    private void DialMembers(ImmutableArray<(Did Did, string Address)> members, Outbox outbox)
    {
        foreach (var (did, address) in members)
        {
            if (!did.Equals(self.Did) && _targets.Count < options.Sizes.ConnectionsMax)
            {
                Dial(new(address) { Wanted = did, Peer = ConnectedAt(address, did) }, outbox);
            }
        }
    }

    /// <summary>Dials known peers while connections are missing.</summary>
    private void DialKnown(Outbox outbox)
    {
        foreach (var known in _candidates.Choose(Connected, _targets.Values))
        {
            var peer = new Peer(known.Did, 0, known.Address, null) { Region = known.Region };
            Dial(new(known.Address) { Record = known, Peer = peer }, outbox);
        }
    }

    private void Dial(DialTarget target, Outbox outbox)
    {
        if (target.Address == self.ListenAddress)
        {
            return;
        }

        if (_targets.TryAdd(target.Address, target))
        {
            DialOrWait(target, outbox);
        }
        else if (target.Record is null)
        {
            // From now on it is dialled for ever.
            _targets[target.Address].Record = null;
            _targets[target.Address].Peer ??= target.Peer;
        }
    }

    private void DialOrWait(DialTarget target, Outbox outbox)
    {
        if (IsShunned(target))
        {
            Wait(target, "no connection is attempted because of its reputation", outbox);
            return;
        }

        // A second link may replace the first, and ends what is under way there.
        if (_links.Values.FirstOrDefault(l => target.IsAt(l.Peer)) is ({ } peer, var since)
            && (target.Wanted ?? peer.Did) == peer.Did)
        {
            target.Reach(peer, since);
            return;
        }

        Invariant.Holds(target.Address != self.ListenAddress, "a node never dials its own address");
        target.State = TargetState.Dialing;
        outbox.Add(new Effect.Dial(target.Address));
    }

    private Peer? ConnectedAt(string address, Did? holder) =>
        Connected.FirstOrDefault(peer => peer.Did.Equals(holder) && peer.ListenAddress == address);

    private void Meet(Link link, Peer peer, ClockReading now, Outbox outbox)
    {
        if (_links.TryGetValue(link, out var met))
        {
            _links[link] = (peer, met.Since); // Its clock offset may have changed.
            return;
        }

        _duplicates.Meet(link, peer, AddressOf(peer), now, outbox);
        if (peer.DialedAddress is { } address && _targets.TryGetValue(address, out var dialed))
        {
            if (dialed.Wanted is { } wanted && !wanted.Equals(peer.Did))
            {
                var reason =
                    $"the node at {address} is not {wanted.Tail}, which a topic's policy lists for "
                    + "that address";
                outbox.Send(link, new GossipMessage.Goodbye(GoodbyeCode.WrongIdentity, reason));
                Wait(dialed, reason, outbox);
                return;
            }

            if (dialed.Record is { } record && !record.Did.Equals(peer.Did))
            {
                outbox.Tell(new Signal.PeerUnreachable(record));
            }

            dialed.IsShared |= dialed.Peer is { } before && before.Did != peer.Did
                && Connected.Any(other => other.Did == before.Did);
            dialed.Peer = peer;
        }

        if (!_links.Values.Any(l => l.Peer.Did.Equals(peer.Did)))
        {
            outbox.Add(new Effect.RaiseEvent(
                new NodeEvent.PeerAdded(peer.Did, AddressOf(peer)) { Name = peer.Name }));
        }

        var others = _links.Where(l => DuplicateLinks.IsSamePlace(l.Value.Peer, peer)).ToArray();
        _links.Add(link, (peer, now.UnixMilliseconds));
        Array.ForEach(_departures.Meet(peer, now), replaced => Forget(replaced, outbox));
        if (peer.IsMember && _departures.Recent(now) is { IsEmpty: false } removals)
        {
            outbox.Send(link, new GossipMessage.PeerRemovals(removals));
        }

        if (peer is { ExchangesPeers: true, DialedAddress: null } && IsCrowded)
        {
            outbox.After(VisitTime, new Signal.VisitOver(link));
        }

        if (others.Count(l => l.Value.Peer.Instance == peer.Instance)
            >= options.Sizes.ConnectionsPerProcessMax)
        {
            // Else EndOne would leave it to the dialling peer to end them.
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.ConnectionsPerProcess, 1,
                $"{peer.Did.Tail}: it has too many connections ({others.Length})"));
            DuplicateLinks.End(link, DuplicateLinks.AlreadyConnected, outbox);
            others = [];
        }

        foreach (var (other, (old, _)) in others)
        {
            DuplicateLinks.EndOne(self, other, old, link, peer, outbox);
        }

        foreach (var target in TargetsAt(peer))
        {
            target.Reach(peer, now.UnixMilliseconds);
            if (target.Probes is null && MayLeadToOthers(target, peer))
            {
                ProbeLater(target, outbox);
            }
        }
    }

    /// <summary>
    /// Whether a bootstrap address can stand for several replicas. Each pair of them could
    /// otherwise meet there, and form an island.
    /// </summary>
    private bool MayLeadToOthers(DialTarget target, Peer peer) =>
        options.Bootstrap.Contains(target.Address)
        && (target.IsShared || (peer.IsMember && peer.ListenAddress != target.Address));

    private void Probe(string address, Outbox outbox)
    {
        if (!_targets.TryGetValue(address, out var target))
        {
            return;
        }

        if (target.State == TargetState.Connected
            && Connected.Count(peer => peer.DialedAddress == address) < LinksPerAddressMax)
        {
            outbox.Add(new Effect.Dial(address) { WantsNewPeer = true });
        }

        ProbeLater(target, outbox);
    }

    private void ProbeLater(DialTarget target, Outbox outbox)
    {
        var (times, probes) = (options.Times, target.Probes ?? 0);
        target.Probes = probes + 1;
        var delay = target.IsShared
            ? Backoff.Delay(times.RedialMin, probes, times.RedialMax * SharedWaitMax)
            : Backoff.Delay(times.RedialMax, probes, times.RedialMax * UnsharedWaitMax);
        outbox.After(delay * (0.5 + random.NextDouble() / 2), new Signal.ProbeDue(target.Address));
    }

    /// <summary>
    /// Whether three quarters of the places for accepted links are taken. The others are for peers
    /// that know nobody else yet.
    /// </summary>
    private bool IsCrowded => _links.Values.Count(l => l.Peer.DialedAddress is null)
        > options.Sizes.AcceptedMax - options.Sizes.AcceptedMax / 4;

    private void EndVisit(Link link, Outbox outbox)
    {
        if (_links.ContainsKey(link) && IsCrowded)
        {
            outbox.Send(link, new GossipMessage.Goodbye(
                GoodbyeCode.Full, "this node has too many peers; connect to another node"));
        }
    }

    private void Part(Link link, string reason, ClockReading now, Outbox outbox)
    {
        if (!_links.Remove(link, out var gone))
        {
            return;
        }

        _duplicates.Part(link, now, outbox);
        var wasLast = !_links.Values.Any(l => l.Peer.Did.Equals(gone.Peer.Did));
        if (wasLast)
        {
            outbox.Add(new Effect.RaiseEvent(
                new NodeEvent.PeerRemoved(gone.Peer.Did, AddressOf(gone.Peer), reason)));
        }

        var lost = TargetsAt(gone.Peer).Where(t => !_links.Values.Any(l => t.IsAt(l.Peer)));
        foreach (var target in lost)
        {
            target.LastSeen = now.UnixMilliseconds;
            Wait(target, reason, outbox);
        }

        if (wasLast && _departures.Part(gone.Peer.Did, now))
        {
            Forget(gone.Peer.Did, outbox);
        }

        CheckAbsencesLater(now, outbox);
    }

    private void Fail(Signal.DialFailed failed, Outbox outbox)
    {
        var (address, code, reason) = failed;
        if (!_targets.TryGetValue(address, out var target))
        {
            return;
        }

        if (code == GoodbyeCode.SelfDial && !options.Bootstrap.Contains(address))
        {
            Drop(target, isUnreachable: true, outbox);
        }
        else if (code == GoodbyeCode.SelfDial)
        {
            // A name that all replicas share can lead to another one the next time.
            target.IsShared = true;
            if (target.State == TargetState.Dialing)
            {
                target.IsSelf = true;
                Wait(target, reason, outbox);
            }
        }
        else if (target.State == TargetState.Dialing)
        {
            (target.IsSelf, target.IsOccupied) = (false, failed.IsOccupied);

            // Nobody asked for a known peer, so nobody has to hear that it is gone.
            if (target.Record is null
                && target.Failures.Count < FailuresMax && target.Failures.Add(reason))
            {
                outbox.Add(new Effect.RaiseEvent(new NodeEvent.DialFailed(address, reason)));
            }

            target.Peer = failed.Answered is { } did ? new(did, 0, address, address) : target.Peer;

            // Only an upgrade helps, and an outdated peer logs each attempt.
            Wait(target, reason, outbox, isFutile: code == GoodbyeCode.WrongVersion);
        }
    }

    /// <summary>Applies new restrictions; dials peers that are trusted again.</summary>
    private void Heed(Signal.PeerRestrictions restrictions, Outbox outbox)
    {
        var shunned = _targets.Values
            .Where(t => t.State == TargetState.Waiting && IsShunned(t))
            .ToArray();
        _restrictions = restrictions;
        shunned.Where(t => !IsShunned(t)).ToList().ForEach(t => DialOrWait(t, outbox));
    }

    /// <summary>True for barred peers; for quarantined ones while others are connected.</summary>
    private bool IsShunned(DialTarget target) => (target.Wanted ?? target.Peer?.Did) is { } did
        && (_restrictions.Barred.ContainsKey(did)
            || _restrictions.PassesOver(did, _links.Values.Select(l => l.Peer.Did)));

    private void Wait(DialTarget target, string reason, Outbox outbox, bool isFutile = false)
    {
        (target.State, target.LastError) = (TargetState.Waiting, reason);
        target.Attempts++;
        var times = options.Times;
        var delayMax = times.RedialMax * (target.IsSelf || isFutile ? SharedWaitMax : 1);
        var delay = _candidates.AreSpare(Connected)
            ? options.Discovery.Interval
            : Backoff.Delay(times.RedialMin, target.Attempts - 1, delayMax);

        // Half to all of the delay: nodes that lost the same peer do not redial in step.
        delay *= 0.5 + random.NextDouble() / 2;
        outbox.After(delay, new Signal.RedialDue(target.Address, target.Attempts));
    }

    private void Redial(string address, long attempt, Outbox outbox)
    {
        if (!_targets.TryGetValue(address, out var target)
            || target.State != TargetState.Waiting
            || target.Attempts != attempt)
        {
            return;
        }

        if (target.Record is not { } record
            || (target.Attempts < KnownPeerDialsMax && _candidates.Wants(record, Connected)))
        {
            DialOrWait(target, outbox);
        }
        else
        {
            Drop(target, isUnreachable: target.Attempts >= KnownPeerDialsMax, outbox);
        }
    }

    /// <summary>
    /// Dials an address no more. A known peer that is unreachable is not chosen again for a while.
    /// </summary>
    private void Drop(DialTarget target, bool isUnreachable, Outbox outbox)
    {
        _targets.Remove(target.Address);
        if (isUnreachable && target.Record is { } record)
        {
            _candidates.Known = _candidates.Known.Remove(record);
            outbox.Tell(new Signal.PeerUnreachable(record));
        }
    }

    private static string AddressOf(Peer peer) => peer.DialedAddress ?? peer.ListenAddress;

    private IEnumerable<DialTarget> TargetsAt(Peer peer) =>
        _targets.Values.Where(t => t.IsAt(peer));

    private ImmutableArray<PeerView> Look()
    {
        // A target remembers who answered its last dial. If that peer has restarted and dialed in
        // since, only the link has its current hello.
        var dialled =
            from t in _targets.Values
            where !t.IsSelf
            let linked = _links.Values.FirstOrDefault(l => t.Shows(l.Peer)).Peer
            let peer = linked ?? t.Peer
            select new PeerView(
                t.Peer?.Did.ToString(), t.Address, EnumText<PeerPresence>.Of(t.Presence),
                t.LastSeen, t.Attempts, t.Successes, t.LastError)
            {
                Name = peer?.Name,
                Region = peer?.Region ?? "",
                ClockOffset = linked?.Clock?.Offset,
                IsDialed = true,
                IsOccupied = t.IsOccupied,
            };
        var connected = EnumText<PeerPresence>.Of(PeerPresence.Connected);
        var accepted = _links.Values
            .Where(l => _targets.Count == 0 || !_targets.Values.Any(t => t.Shows(l.Peer)))
            .Select(l => new PeerView(
                l.Peer.Did.ToString(), l.Peer.ListenAddress, connected, l.Since, 0, 1, null)
            {
                Name = l.Peer.Name,
                Region = l.Peer.Region,
                ClockOffset = l.Peer.Clock?.Offset,
            });
        return [.. dialled, .. accepted];
    }
}
