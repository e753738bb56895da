namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// Detects other processes that run with this node's key: their hello has this DID and another
/// instance. Both go on, each in a log of its own; the operator must know, since it is a mistake.
/// </summary>
internal sealed class DuplicateIdentities(LocalNode self)
{
    /// <summary>Processes remembered; every start of a duplicate counts as one.</summary>
    private const int TwinsMax = 16;

    private readonly SortedDictionary<ulong, DuplicateIdentityView> _twins = [];
    private readonly SortedDictionary<Link, ulong> _links = [];

    public void Meet(Link link, Peer peer, string address, ClockReading now, Outbox outbox)
    {
        if (!peer.Did.Equals(self.Did))
        {
            return;
        }

        var time = now.UnixMilliseconds;
        var first = _twins.TryGetValue(peer.Instance, out var known) ? known.FirstSeen : time;
        var twin = _twins[peer.Instance] = new(address, null, first, time, true);
        _links[link] = peer.Instance;
        if (_twins.Count > TwinsMax)
        {
            _twins.Remove(_twins.MinBy(t => (t.Value.IsConnected, t.Value.LastSeen)).Key);
        }

        Show(outbox);
        if (known is null)
        {
            outbox.Add(new Effect.RaiseEvent(new NodeEvent.TwinSeen(twin)));
        }
    }

    public void Part(Link link, ClockReading now, Outbox outbox)
    {
        if (_links.Remove(link, out var instance) && !_links.ContainsValue(instance)
            && _twins.TryGetValue(instance, out var twin))
        {
            _twins[instance] = twin with { LastSeen = now.UnixMilliseconds, IsConnected = false };
            Show(outbox);
        }
    }

    private void Show(Outbox outbox) => outbox.Add(new Effect.Show(
        new StatusView.Twins([.. _twins.Values.OrderBy(t => t.FirstSeen)])));
}
