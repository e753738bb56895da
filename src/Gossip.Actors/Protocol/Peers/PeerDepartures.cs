using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Decides which absent peers are gone for good: those that an operator removed on any cluster
/// member, those whose address another node has taken over, those without a lasting disk that have
/// been away for long, and the instances of another service while others of it are connected.
/// </summary>
internal sealed class PeerDepartures(LocalNode self, GossipTimeoutOptions times)
{
    /// <summary>As many as <see cref="PartitionDetector"/> remembers.</summary>
    private const int AbsentMax = 1024;

    private readonly SortedDictionary<Did, Visit> _visits = [];

    /// <summary>Recent removals, oldest first.</summary>
    private readonly List<Removal> _removals = [];

    public ImmutableArray<Peer> Absent { get; private set; } = [];

    /// <summary>Records a new link, and returns the peers that this one replaces.</summary>
    public Did[] Meet(Peer peer, ClockReading now)
    {
        // A removal must not reach nodes that would take it for a removal of the peer that is back.
        _removals.RemoveAll(removal => removal.Names(peer));
        _visits[peer.Did] = new(peer, now.Elapsed, Ended: null);
        return Take(visit => Replaces(peer, visit.Peer));
    }

    /// <summary>Records the end of a peer's last link; true if it is gone for good.</summary>
    public bool Part(Did peer, ClockReading now)
    {
        if (!_visits.TryGetValue(peer, out var visit))
        {
            return false;
        }

        Invariant.Holds(visit.Ended is null, "only a connected peer loses its last link");
        _visits[peer] = visit = visit with { Ended = now.Elapsed };
        var isGone = _removals.Any(removal => Covers(removal, visit))
            || _visits.Values.Any(other => other.Ended is null && other.Began > visit.Began
                && Replaces(other.Peer, visit.Peer));
        if (Absent.Length >= AbsentMax && !isGone)
        {
            _visits.Remove(_visits.Where(v => v.Value.Ended is not null)
                .MinBy(v => v.Value.Ended).Key);
        }

        Take(other => isGone && other.Peer.Did.Equals(peer));
        return isGone;
    }

    /// <summary>
    /// Records a removal, and returns the peers that it removes; null if it is known or outdated.
    /// </summary>
    public Did[]? Add(PeerRemoval told, ClockReading now)
    {
        var removal = new Removal(told.Id, told.Peer, now.Elapsed - told.Age);
        if (told.Age >= PeerRemoval.Lifetime || _removals.Any(known => known.Id == told.Id)
            || _visits.Values.Any(v => removal.Names(v.Peer) && v.Began > removal.At))
        {
            return null;
        }

        _removals.Insert(_removals.FindLastIndex(known => known.At <= removal.At) + 1, removal);
        _removals.RemoveRange(0, Math.Max(0, _removals.Count - PeerRemoval.CountMax));
        return _removals.Contains(removal) ? Take(visit => Covers(removal, visit)) : null;
    }

    /// <summary>The removals that a member may have missed.</summary>
    public ImmutableArray<PeerRemoval> Recent(ClockReading now) =>
    [
        .. from removal in _removals
           where now.Elapsed - removal.At < PeerRemoval.Lifetime
           select new PeerRemoval(removal.Id, removal.Peer, now.Elapsed - removal.At),
    ];

    /// <summary>Returns the peers that have been away for too long to be expected back.</summary>
    public Did[] TakeVanished(ClockReading now) => Take(visit => VanishesAt(visit) <= now.Elapsed);

    /// <summary>When <see cref="TakeVanished"/> will find the next peer; null if there is none.
    /// </summary>
    public TimeSpan? FindNextVanishing() => _visits.Values.Min(VanishesAt);

    /// <summary>Whether a peer has been connected here, and no decision has removed it.</summary>
    public bool Expects(Did peer) => _visits.ContainsKey(peer);

    /// <summary>
    /// The other instances of a service have the messages of one that has ended, so that one is
    /// forgotten before it could be reported as unreachable.
    /// </summary>
    private TimeSpan? VanishesAt(Visit visit) => visit switch
    {
        { Ended: { } ended, Peer.Service: { } service } when IsConnected(service) =>
            ended + (times.PartitionThreshold / 2),
        { Peer: { HasNoDisk: true } or { Service: not null } } =>
            visit.Ended + times.ForgetEphemeral,
        _ => null,
    };

    private bool IsConnected(ServiceId service) =>
        _visits.Values.Any(visit => visit.Ended is null && visit.Peer.Service == service);

    /// <summary>
    /// Nodes notice the loss of a peer up to an idle timeout apart. One that stayed connected for
    /// longer after its removal was alive, and its later loss counts.
    /// </summary>
    private bool Covers(Removal removal, Visit visit) =>
        removal.Names(visit.Peer) && visit.Ended <= removal.At + (2 * times.IdleTimeout);

    /// <summary>
    /// Anybody can claim an address. Only a member is believed; any other peer must have answered
    /// there, and cannot replace a member.
    /// </summary>
    private bool Replaces(Peer next, Peer old) =>
        next.ListenAddress == old.ListenAddress && !next.Did.Equals(old.Did)
        && PeerRecord.IsReachable(next.ListenAddress, self.ListenAddress)
        && (next.IsMember || (!old.IsMember && next.DialedAddress == next.ListenAddress));

    /// <summary>Forgets the absent peers that meet a condition, and returns them.</summary>
    private Did[] Take(Func<Visit, bool> isGone)
    {
        Did[] gone =
        [
            .. _visits.Values.Where(v => v.Ended is not null && isGone(v)).Select(v => v.Peer.Did),
        ];
        Array.ForEach(gone, did => _visits.Remove(did));
        Absent = [.. _visits.Values.Where(v => v.Ended is not null).Select(v => v.Peer)];
        return gone;
    }

    /// <summary>A peer's latest link, with times of the monotonic clock.</summary>
    private sealed record Visit(Peer Peer, TimeSpan Began, TimeSpan? Ended);

    private sealed record Removal(ulong Id, string Peer, TimeSpan At)
    {
        public bool Names(Peer peer) =>
            Peer == peer.ListenAddress || Peer == peer.DialedAddress || Peer == $"{peer.Did}";
    }
}
