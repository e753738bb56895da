namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>A link whose peer carries a topic, as the topic's mesh sees it.</summary>
internal sealed class MeshLink(Signal.Subscribed subscribed)
{
    public Link Link => subscribed.Link;

    public Did Did => subscribed.Did;

    public bool IsOutbound => subscribed.IsOutbound;

    public TimeSpan RoundTrip => subscribed.RoundTrip;

    /// <summary>Whether this node wants the link in the mesh; the peer is told of a change.
    /// </summary>
    public bool IsWanted { get; set; } = true;

    /// <summary>Whether the peer wants it there, as it said last.</summary>
    public bool IsWantedByPeer { get; set; } = true;

    /// <summary>Whether entries are pushed here. Both sides have the same two facts.</summary>
    public bool IsInMesh => IsWanted && IsWantedByPeer;

    /// <summary>Whether it ever brought an entry, first or not.</summary>
    public bool IsUseful { get; set; }

    /// <summary>Until then neither side may graft.</summary>
    public TimeSpan BackoffEnd { get; set; }

    /// <summary>Logs for which the peer chose: true for their entries, false for heads.</summary>
    public Dictionary<LogId, bool> Chosen { get; } = [];

    /// <summary>Logs of which this node asked the peer for heads only.</summary>
    public HashSet<LogId> Choked { get; } = [];
}
