namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The signed policy entries that a hub and a site exchange when the hub refuses the site. They
/// tell a removed site of its revocation, and a restored hub of a topic that it has forgotten. Any
/// other guest learns of its revocation in the same way.
/// </summary>
internal interface IRefusalEvidence
{
    /// <summary>Whether this node offers the exchange to a peer.</summary>
    bool Concerns(Did peer);

    /// <summary>Returns the entries for a peer; each of them is about that peer.</summary>
    /// <param name="peer">The key that the connection has proven.</param>
    /// <param name="isRefusedHere">Whether this node refuses the peer, or the peer this node.
    /// </param>
    IEnumerable<Entry> FindFor(Did peer, bool isRefusedHere);

    /// <summary>Receives a peer's entries, whose signatures have not been checked.</summary>
    Task ReceiveAsync(Did peer, IReadOnlyList<Entry> entries, bool isRefusedHere);
}
