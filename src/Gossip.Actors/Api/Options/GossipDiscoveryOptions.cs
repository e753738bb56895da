namespace Gossip.Actors;

/// <summary>Whether a node looks for peers on the LAN, by multicast DNS.</summary>
public enum MulticastMode
{
    /// <summary>
    /// In a process of its own (<c>gossip seed</c>, <c>gossip member</c>) that listens on more than
    /// loopback, in a network with a name of its own, and that accepts only those with its secret
    /// or in its list of members. An application or an open network has to ask for it.
    /// </summary>
    Auto,

    On,

    Off,
}

/// <summary>How a node finds peers that are not in its bootstrap list.</summary>
public sealed record GossipDiscoveryOptions
{
    /// <summary>
    /// Whether the node asks its peers for the addresses of others, and tells them those that it
    /// knows, its own included. Off: strangers learn no address from it.
    /// </summary>
    public bool Exchange { get; init; } = true;

    /// <summary>
    /// Connected peers up to which known ones are dialled; a quarter of them are dialled by this
    /// node, because strangers choose the others. Up to so many nodes are all connected; of more,
    /// each reaches all others in two or three steps.
    /// </summary>
    public int Connections { get; init; } = 64;

    /// <summary>
    /// Known peers that are dialled at once: a list of dead addresses must not cost more.
    /// </summary>
    public int DialsMax { get; init; } = 16;

    /// <summary>
    /// Peers whose addresses are kept, of some 500 bytes each. Further ones are learned once others
    /// are found to be unreachable.
    /// </summary>
    public int PeersMax { get; init; } = 4096;

    /// <summary>
    /// Peers that are learned from one peer. It may make them all up; a quarter leaves room for
    /// three honest ones.
    /// </summary>
    public int PeersPerSourceMax { get; init; } = 1024;

    /// <summary>
    /// Time between two questions once nobody new is found; before, it is a second, and doubles.
    /// </summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether the node looks for others on the LAN, and tells them where it is: none needs an
    /// address then. IPv4 only.
    /// </summary>
    public MulticastMode Multicast { get; init; } = MulticastMode.Auto;

    /// <summary>Whether the command has turned <see cref="Multicast"/> on unasked.</summary>
    internal bool IsAutomatic { get; init; }
}
