using System.Collections.Immutable;
using Akka.Cluster;

namespace Gossip.Actors.Node.Peers;

/// <summary>The list of peers that people see.</summary>
internal static class PeerList
{
    /// <summary>
    /// Adds names, cluster status and reputation to the peer book's peers. Others follow: peers and
    /// members that are away, so that they can be missed or removed, and then known identities.
    /// </summary>
    public static ImmutableArray<PeerView> Of(
        ImmutableArray<PeerView> book, ImmutableArray<PeerRecord> known,
        ImmutableArray<PartitionView> unreachable, Did self,
        ImmutableArray<ClusterMemberView> members, ImmutableArray<RememberedPeer> remembered,
        Func<RememberedPeer, bool> isExpected,
        IReadOnlyDictionary<string, PeerReputation> reputations)
    {
        var dialers = DialersAmong(members, remembered);
        var history = remembered.ToDictionary(peer => $"{peer.Did}");
        var rows = book.Select(peer => Identify(peer, book, remembered)).ToList();
        rows.AddRange(Spare([.. rows], known, self));

        var listed = rows.Select(peer => peer.Did).ToHashSet();
        AddMissing(unreachable.Select(lost =>
            Away(lost.Did, lost.Address ?? "") with { LastSeen = lost.SilentSince }));
        AddMissing(
            from peer in remembered
            let did = $"{peer.Did}"
            let isMissed = dialers.GetValueOrDefault(did) is { GoneSince: > 0 } member
                && !IsDown(member)
            where isExpected(peer) || (isMissed && !peer.IsRemoved)
            orderby peer.Did
            select Away(did, peer.IsReplaced ? "" : peer.Address));
        var addresses = rows.Select(peer => peer.Address).ToHashSet(StringComparer.Ordinal);
        rows.AddRange(members
            .Where(m => m is { GoneSince: not null, DialerLabel: null })
            .Where(m => !addresses.Contains(m.Address))
            .Select(m => Away(null, m.Address)));
        AddMissing(reputations.Keys.Order(StringComparer.Ordinal).Select(did => Away(did, "")));
        return
        [
            .. from peer in rows
               let did = peer.Did ?? ""
               let past = peer.IsConnected ? null : history.GetValueOrDefault(did)
               select peer with
               {
                   Name = peer.Name ?? past?.Name,
                   LastSeen = peer.LastSeen > 0 ? peer.LastSeen : past?.LastSeen ?? 0,
                   Member = members.FirstOrDefault(m => m.Address == peer.Address)
                       ?? AsSeenHere(dialers.GetValueOrDefault(did), peer),
                   Reputation = reputations.GetValueOrDefault(did, PeerReputation.Unknown),
               },
        ];

        void AddMissing(IEnumerable<PeerView> peers) =>
            rows.AddRange(peers.Where(peer => listed.Add(peer.Did)));
    }

    private static bool IsDown(ClusterMemberView member) =>
        EnumText<MemberStatus>.Parse(member.Status) == MemberStatus.Down;

    private static PeerView Away(string? did, string address) =>
        new(did, address, EnumText<PeerPresence>.Of(PeerPresence.Away), 0, 0, 0, null);

    /// <summary>
    /// Gives an address that has not answered since the start the DID of the node that was last
    /// there, unless that node is listed elsewhere.
    /// </summary>
    private static PeerView Identify(
        PeerView peer, ImmutableArray<PeerView> book, ImmutableArray<RememberedPeer> remembered) =>
        peer.Did is null
        && remembered.Where(past => past.IsAt(peer.Address))
            .MaxBy(past => (past.IsMember, past.LastSeen)) is { IsRemoved: false } last
        && !book.Any(other => other.Did == $"{last.Did}")
            ? peer with { Did = $"{last.Did}" }
            : peer;

    /// <summary>
    /// The cluster members that only dial out, by DID. Each start of such a node is a new member,
    /// and the running one is chosen.
    /// </summary>
    private static Dictionary<string, ClusterMemberView> DialersAmong(
        ImmutableArray<ClusterMemberView> members, ImmutableArray<RememberedPeer> remembered) => (
            from member in members
            where member.DialerLabel is not null
            join peer in remembered on member.DialerLabel equals RemoteAddress.LabelOf(peer.Did)
            orderby IsDown(member), member.GoneSince is not null
            group member by $"{peer.Did}")
        .ToDictionary(processes => processes.Key, processes => processes.First());

    /// <summary>
    /// The cluster calls a member unreachable if any other cannot reach it. For a connected node
    /// that only dials out, that is no fault.
    /// </summary>
    private static ClusterMemberView? AsSeenHere(ClusterMemberView? dialer, PeerView peer) =>
        dialer is not null && peer.IsConnected ? dialer with { GoneSince = null } : dialer;

    /// <summary>Peers whose address is known, and that are neither connected nor dialled.</summary>
    private static IEnumerable<PeerView> Spare(
        ImmutableArray<PeerView> dialled, ImmutableArray<PeerRecord> known, Did self)
    {
        var addresses = dialled.Select(p => p.Address).ToHashSet(StringComparer.Ordinal);
        var met = dialled.Select(p => p.Did).Append($"{self}").ToHashSet(StringComparer.Ordinal);
        var state = EnumText<PeerPresence>.Of(PeerPresence.Known);
        return from record in known
               let did = $"{record.Did}"
               where !met.Contains(did) && !addresses.Contains(record.Address)
               select new PeerView(did, record.Address, state, 0, 0, 0, null)
               {
                   Region = record.Region,
               };
    }
}
