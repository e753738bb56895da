using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Actors.Packages;
using Gossip.Actors.Protocol;

namespace Gossip.Actors;

/// <summary>Operations on other nodes.</summary>
public sealed partial class GossipNode
{
    /// <summary>
    /// Whether this node has had a peer, in this run or an earlier one, or is configured to have
    /// one: it has a bootstrap address, looks for peers, lists members, or has invited a node.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool ExpectsPeers => NodePeers.AreExpected(this);

    /// <summary>
    /// Whether the settings let any peer be a cluster member. If not, a topic with the scope
    /// cluster stays on this node.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool CanHaveMembers => NodePeers.CanBeMembers(this);

    /// <summary>
    /// Whether this node expects peers that are neither its hub nor its sites, although none can be
    /// a cluster member. The instances of one application then probably lack a common secret.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool LacksMemberSettings => NodePeers.LackMemberSettings(this);

    /// <summary>
    /// Whether the settings let any peer replicate a public topic. They do not on a hub or a site
    /// that cannot have cluster members.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool CanSharePublicTopics => NodePeers.CanSharePublicTopics(this);

    internal Runtime.PeerExpectations PeerExpectations => _node.Peers.Expectations;

    internal Transport.ITransport PeerTransport => _node.Setup.Resources.Transport;

    /// <summary>Null unless the node has a seat in a shared database.</summary>
    internal Remoting.ISeatAdmission? SeatAdmission => _node.Setup.Resources.Lease;

    internal SeatView? SeatView => _node.Outputs.Facts.Seats;

    internal bool IsOnlyInThisDatabase(TopicId topic) =>
        _node.Outputs.Facts.IsOnlyInThisDatabase(topic);

    internal MemberContact Contact => _node.Outputs.Facts.Contact.Read(NodeClock.Pauses);

    /// <summary>All peers that this node knows, connected or not, with their reputation.</summary>
    public ImmutableArray<PeerView> Peers() => _node.Peers.Administration.Peers;

    /// <inheritdoc cref="NodePeers.ListMet"/>
    internal IEnumerable<string> ListMetPeers() =>
        _node.Outputs.Status.Latest<StatusView.Peers>() is { } peers
            ? peers.Connected.Concat(peers.Absent).Select(peer => $"{peer.Did}")
            : [];

    /// <summary>Returns the DIDs of the connected peers that replicate a topic.</summary>
    /// <exception cref="GossipException">topic-unknown.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlyList<string> ConnectedPeersOf(string topic) =>
    [
        .. _node.Outputs.Facts.ComparisonsOf(IdOf(Resolve(topic).Name))
            .Select(peer => peer.Did),
    ];

    /// <summary>
    /// Returns whether a node on another machine that is neither a member nor invited could
    /// connect to this one and replicate a topic. The topic need not be joined.
    /// </summary>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool IsOpenToStrangers(string topic) =>
        FleetTopics.LabelOf(topic) is null && AccessSettings.IsOpen(Options, Resolve(topic).Name);

    /// <summary>
    /// Returns null if every node that can read or write a topic can do the same in another one,
    /// and otherwise a sentence that says why this is not certain. It compares the scopes and the
    /// policies that this node has now. A library can thus keep a second topic from weakening the
    /// first.
    /// </summary>
    /// <param name="topic">The topic that must not admit more. A public one need not be joined.
    /// </param>
    /// <param name="other">The topic that sets the limit.</param>
    /// <exception cref="ArgumentException">A text is not a topic name.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? FindWiderAccess(string topic, string other) =>
        NodePeers.FindWiderAccess(this, topic, other);

    /// <summary>
    /// Adds a peer's address (HOST:PORT) that was found by other means, such as a cluster or a name
    /// service. It is dialled like a bootstrap address until <see cref="Vanish"/> or the node's
    /// stop. Above <see cref="GossipLimitOptions.ConnectionsMax"/> addresses, those that fail most
    /// often are dropped.
    /// </summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Discover(string address) => _node.Peers.Administration.Discover(address);

    /// <summary>
    /// Removes a discovered address: it is dialled again only if connections are missing. An open
    /// connection stays.
    /// </summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Vanish(string address) => _node.Peers.Administration.Vanish(address);

    /// <summary>
    /// Removes a peer that is gone for good, on this node and on all cluster members: from the list
    /// of peers, the suspected partitions and the Akka cluster. It is no longer dialled, unless it
    /// is a bootstrap address. If it comes back, it is a new member.
    /// </summary>
    /// <param name="address">Its DID or its address, as <see cref="Peers"/> shows them.</param>
    /// <exception cref="GossipException">peer-unknown, peer-self; peer-alive: it is connected.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void RemovePeer(string address) => _node.Peers.Administration.Remove(address);

    /// <summary>
    /// Clears the misconduct recorded for an identity and lifts its ban; a block stays. Returns its
    /// reputation before the call.
    /// </summary>
    /// <exception cref="GossipException">store-…, topic-busy, stopped.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<PeerReputation> PardonAsync(Did peer, CancellationToken stop = default) =>
        _node.Peers.Administration.PardonAsync(peer, stop);

    /// <summary>
    /// Forbids connections with an identity until it is unblocked, also after a restart. Returns
    /// its reputation before the call.
    /// </summary>
    /// <exception cref="GossipException">peer-self, block-reason, store-…, topic-busy, stopped.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<PeerReputation> BlockAsync(
        Did peer, string reason, CancellationToken stop = default) =>
        _node.Peers.Administration.BlockAsync(peer, reason, stop);

    /// <summary>Lifts a block; proven misconduct still counts. Returns as above.</summary>
    /// <exception cref="GossipException">store-…, topic-busy, stopped.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<PeerReputation> UnblockAsync(Did peer, CancellationToken stop = default) =>
        _node.Peers.Administration.UnblockAsync(peer, stop);

    internal bool HasCountedPeer(string topic) =>
        _node.Outputs.Facts.HasCountedPeer(IdOf(Resolve(topic).Name));
}
