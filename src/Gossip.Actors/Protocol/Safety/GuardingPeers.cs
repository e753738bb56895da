namespace Gossip.Actors.Protocol.Safety;

/// <summary>The connected peers of a topic that read <see cref="GossipMessage.LogGuard"/>.
/// </summary>
internal sealed class GuardingPeers(TopicState topic)
{
    private readonly SortedDictionary<Link, Signal.Subscribed> _peers = [];

    public IEnumerable<Signal.Subscribed> All => _peers.Values;

    public void Add(Signal.Subscribed peer) => _peers[peer.Link] = peer;

    public void Remove(Link link) => _peers.Remove(link);

    public Signal.Subscribed? Find(Link link) => _peers.GetValueOrDefault(link);

    /// <summary>An owned topic is shared only with the keys that its policy names.</summary>
    public bool IsTrusted(Signal.Subscribed peer) =>
        peer.IsMember || topic.Permissions.Owner is not null;
}
