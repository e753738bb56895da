namespace Gossip.Actors.Protocol.Peers;

/// <summary>Node at the other end of a link, as its hello and its certificate say.</summary>
internal sealed record Peer(Did Did, ulong Instance, string ListenAddress, string? DialedAddress)
{
    /// <summary>Whether it tells whom it knows.</summary>
    public bool ExchangesPeers { get; init; }

    /// <summary>Name of its region, as it says; empty for none.</summary>
    public string Region { get; init; } = "";

    /// <inheritdoc cref="PeerClock.Sample"/>
    internal ClockSample? Clock { get; init; }

    /// <inheritdoc cref="GossipMessage.Hello.Name"/>
    internal string? Name { get; init; }

    /// <inheritdoc cref="ProtocolLimits.Level"/>
    internal uint Level { get; init; }

    /// <summary>Whether its connection proved that it is a cluster member.</summary>
    internal bool IsMember { get; init; }

    /// <summary>Whether it holds a seat in this node's shared database.</summary>
    internal bool HasSeatHere { get; init; }

    /// <summary>Null unless it is a member whose seat is in another database than this node's.
    /// </summary>
    internal ServiceId? Service { get; init; }

    /// <summary>Whether it says that another process is connected with this node's key.</summary>
    internal bool SeesTwin { get; init; }

    /// <inheritdoc cref="GossipMessage.Hello.HasNoDisk"/>
    internal bool HasNoDisk { get; init; }

    /// <summary>Whether it is a cluster member that joins the topics that it is offered.</summary>
    internal bool JoinsMemberTopics { get; init; }

    /// <summary>
    /// Names the service of a member outside this node's database. It is empty for all members with
    /// disks, and null for any other peer.
    /// </summary>
    internal string? ServiceName =>
        IsMember && !HasSeatHere && !HasNoDisk ? Service?.Application ?? "" : null;
}

/// <summary>An application in another database, whose instances can replace each other.</summary>
/// <param name="Database">The id of that database.</param>
/// <param name="Application">The name that the instances give.</param>
internal readonly record struct ServiceId(string Database, string Application);
