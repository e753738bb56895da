using System.Collections.Immutable;
using Gossip.Actors.Discovery;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Commands about peers: list, discover, remove, pardon, block. Pardons and blocks are durable
/// before they take effect, so a confirmed one also holds after a crash. When the call completes,
/// the reputation actor has applied them; a connection that they forbid ends shortly after.
/// </summary>
internal sealed class PeerAdministration(
    NodeContext node, StoreAccess storage, PendingCalls pendingCalls, NodeFacts facts,
    PeerHistory peerHistory, NodeReadModel readModel, SignalRouter router, CarriedTopics topics,
    PeerConnections connections, Action<string> removeMember)
{
    private const int ReasonCharactersMax = 200;

    /// <summary>The peers that operators see, including those that are only remembered.</summary>
    public ImmutableArray<PeerView> Peers
    {
        get
        {
            var now = node.Now.UnixMilliseconds;
            var invited = FindInvited();
            var remembered = peerHistory.At(now)
                .UnionBy(invited.Awaited, peer => peer.Did)
                .Where(peer => peer.Did != node.Self.Did);
            var peers =
                List([.. remembered], peer => peer.IsExpected(invited.Contains(peer.Did), now));
            return node.Options.HasSeat ? [.. peers.Select(MarkIfTunneled)] : peers;
        }
    }

    /// <summary>Whether there is a peer besides those that are only remembered.</summary>
    public bool HasPeers => !List([], _ => false).IsEmpty;

    public InvitedNodes FindInvited() => new(topics.Carried
        .Select(topic => facts.Policies.Of(topic.Topic)).OfType<PolicyView>());

    /// <summary>Adds a discovered address; also known to a restarted peer book.</summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    public void Discover(string address, object? source = null, Did? holder = null)
    {
        var canonical = Canonical(address);
        facts.Discovered.Add(canonical, source ?? this);
        router.Tell(new Signal.Discovered(canonical, holder));
    }

    /// <summary>Removes an address, unless another source reports it, too.</summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    public void Vanish(string address, object? source = null)
    {
        var canonical = Canonical(address);
        if (facts.Discovered.Remove(canonical, source ?? this))
        {
            router.Tell(new Signal.AddressExpired(canonical));
        }
    }

    /// <summary>Runs the sources of addresses until the node stops.</summary>
    public void FindPeers(IEnumerable<IPeerSource> sources, NodeJobs jobs)
    {
        foreach (var source in sources)
        {
            jobs.Start(new PeerSourceRun(node, this, source).Job);
        }
    }

    public bool IsConnected(string address) =>
        facts.ConnectedAddresses.Contains(address);

    /// <summary>Removes a dead node, named by its DID or address, on all cluster members.</summary>
    /// <exception cref="GossipException">peer-self, peer-unknown, peer-alive.</exception>
    public void Remove(string peer)
    {
        if (peer == node.Self.ListenAddress || peer == $"{node.Self.Did}")
        {
            throw new GossipException(
                "peer-self", $"{peer} is this node itself. To leave the cluster, stop the node.");
        }

        var named = Peers.Where(p => p.Address == peer || p.Did == peer).ToArray();

        // The list leaves out those that have long been away. After a restart, only the history
        // knows which node had an address.
        var keys = named.Select(p => p.Did).OfType<string>().Select(Did.Parse).ToList();
        keys.AddRange(peerHistory.At(0).Select(p => p.Did).Concat(facts.Members.Remembered)
            .Where(did => $"{did}" == peer));
        if (named.Length + keys.Count == 0 || peer.Length == 0)
        {
            throw new GossipException(
                "peer-unknown",
                $"This node knows no peer with the DID or address '{peer}'. Run gossip peers "
                + "--wide to list them.");
        }

        if (named.Any(p => p.IsConnected))
        {
            throw new GossipException(
                "peer-alive",
                $"{peer} is still connected. Stop that node, and it leaves automatically.");
        }

        facts.Discovered.RemoveAll(
            address => named.Any(p => p.Address == address) && !IsConnected(address));
        keys.ForEach(peerHistory.MarkRemoved);
        router.Tell(new Signal.RemovalAsked(peer));
        removeMember(peer);
    }

    /// <summary>Stops expecting a peer that has ended, until it connects again.</summary>
    public void Forget(Did peer)
    {
        peerHistory.MarkRemoved(peer);
        router.Tell(new Signal.RemovalAsked($"{peer}"));
    }

    public Task<PeerReputation> PardonAsync(Did did, CancellationToken stop) => DoAsync(
        did, new Signal.Pardoned(did),
        store => store.RemoveExclusionAsync(did, DenylistKind.Ban, stop), stop);

    /// <exception cref="GossipException">peer-self, block-reason.</exception>
    public Task<PeerReputation> BlockAsync(Did did, string reason, CancellationToken stop)
    {
        if (did.Equals(node.Self.Did))
        {
            throw new GossipException(
                "peer-self", $"{did} is this node itself. To leave a network, stop the node.");
        }

        if (reason.Length > ReasonCharactersMax)
        {
            throw new GossipException(
                "block-reason",
                $"The reason has {reason.Length} characters, but the limit is "
                + $"{ReasonCharactersMax}.");
        }

        var block = new DenylistEntry(
            did, DenylistKind.Block, reason, node.Now.UnixMilliseconds, Until: null);
        return DoAsync(
            did, new Signal.Blocked(did, reason), store => store.WriteExclusionAsync(block, stop),
            stop);
    }

    public Task<PeerReputation> UnblockAsync(Did did, CancellationToken stop) => DoAsync(
        did, new Signal.Unblocked(did),
        store => store.RemoveExclusionAsync(did, DenylistKind.Block, stop), stop);

    private static string Canonical(string address)
    {
        try
        {
            return HostAndPort.Parse(address).ToString();
        }
        catch (TransportException e)
        {
            throw new GossipException("address-unusable", e.Message, e);
        }
    }

    private async Task<PeerReputation> DoAsync(
        Did did, Signal signal, Func<IEntryStore, Task> write, CancellationToken stop)
    {
        var before = readModel.Reputations.GetValueOrDefault(
            did, PeerReputation.Unknown);
        await storage.DoAsync(write).ConfigureAwait(false);

        // The caller may list the peers next, or rely on the block, so wait until it is applied.
        var reputation = new MachineId.Reputation();
        var actor = router.ActorOf(reputation);
        var (call, applied) = pendingCalls.Begin<bool>(reputation);
        actor.Tell(new MachineActor.Awaited(signal, call), Akka.Actor.ActorRefs.NoSender);
        await applied.WaitAsync(stop).ConfigureAwait(false);
        return Now(before);
    }

    private ImmutableArray<PeerView> List(
        ImmutableArray<RememberedPeer> remembered, Func<RememberedPeer, bool> isExpected)
    {
        return PeerList.Of(
            readModel.Peers,
            readModel.Latest<StatusView.KnownPeers>()?.All ?? [],
            readModel.Unreachable,
            node.Self.Did,
            readModel.Latest<StatusView.Cluster>()?.Others ?? [],
            remembered,
            isExpected,
            readModel.Reputations.ToDictionary(p => p.Key.ToString(), p => Now(p.Value)));
    }

    private PeerView MarkIfTunneled(PeerView peer) =>
        peer is { IsConnected: true, Did: { } did } && connections.HasTunnel(Did.Parse(did))
            ? peer with { ViaDatabase = true }
            : peer;

    private PeerReputation Now(PeerReputation reputation) =>
        reputation.At(node.Now.UnixMilliseconds, node.Options.Reputation.HalfLife);
}
