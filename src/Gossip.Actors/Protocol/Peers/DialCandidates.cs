using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Known peers that need not be connected. Says how many more connections this node wants, and
/// chooses by chance whom to dial for them.
/// </summary>
internal sealed class DialCandidates(LocalNode self, GossipOptions options, Random random)
{
    /// <summary>The known peers; complete.</summary>
    public ImmutableArray<PeerRecord> Known { get; set; } = [];

    /// <summary>Whether a known peer that did not answer is worth another try.</summary>
    public bool Wants(PeerRecord record, IReadOnlyCollection<Peer> connected) =>
        Missing(connected) > 0
        || (self.IsInRegion(record.Region) && MissingInRegion(connected) > 0);

    /// <summary>Whether a lost peer can be dialled later, because there are others.</summary>
    public bool AreSpare(IReadOnlyCollection<Peer> connected) =>
        !Known.IsEmpty && Missing(connected) <= 0;

    public PeerRecord[] Choose(
        IReadOnlyCollection<Peer> connected, IReadOnlyCollection<DialTarget> targets)
    {
        if (Known.IsEmpty)
        {
            return [];
        }

        var pending = targets
            .Where(t => t is { Record: not null, State: not TargetState.Connected }).ToArray();
        var places = Math.Min(
            options.Discovery.DialsMax - pending.Length,
            options.Sizes.ConnectionsMax - targets.Count);
        var missing = Math.Min(places, Missing(connected) - pending.Length);
        var missingInRegion = Math.Min(places, MissingInRegion(connected) - pending.Count(
            t => t.State == TargetState.Dialing && self.IsInRegion(t.Record!.Region)));
        if (missing <= 0 && missingInRegion <= 0)
        {
            return [];
        }

        var peers = connected.Select(peer => peer.Did).ToHashSet();
        var addresses = targets.Select(t => t.Address)
            .Concat(connected.Select(peer => peer.ListenAddress))
            .Append(self.ListenAddress)
            .ToHashSet(StringComparer.Ordinal);
        PeerRecord[] free =
        [
            .. Known.Where(k => !peers.Contains(k.Did) && !addresses.Contains(k.Address)),
        ];
        random.Shuffle(free);
        free = [.. free.DistinctBy(k => k.Address)];
        var neighbours = free.Where(k => self.IsInRegion(k.Region)).Take(missingInRegion).ToArray();
        return [.. neighbours.Union(free).Take(Math.Max(missing, neighbours.Length))];
    }

    /// <summary>
    /// How many connections are missing, until there are enough peers and this node has dialled a
    /// quarter of them; 0 or less: none.
    /// </summary>
    private int Missing(IReadOnlyCollection<Peer> connected)
    {
        var wanted = options.Discovery.Connections;
        return Missing(connected, wanted, wanted / 4);
    }

    /// <summary>
    /// How many connections are missing with peers of this node's region: as many as make a mesh of
    /// it, by which its own topics reach all of it. Half of all places stay for the others.
    /// </summary>
    private int MissingInRegion(IReadOnlyCollection<Peer> connected)
    {
        var wanted = self.Region.Length == 0 ? 0
            : Math.Min(options.Mesh.Degree, options.Discovery.Connections / 2);
        return Missing(
            [.. connected.Where(peer => self.IsInRegion(peer.Region))],
            wanted, Math.Min(wanted, options.Mesh.OutboundMin));
    }

    private static int Missing(IReadOnlyCollection<Peer> connected, int wanted, int outbound) =>
        Math.Max(
            wanted - connected.DistinctBy(peer => peer.Did).Count(),
            outbound - connected.Count(peer => peer.DialedAddress is not null));
}
