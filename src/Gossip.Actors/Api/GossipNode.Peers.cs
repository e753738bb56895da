using System.Collections.Immutable;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors;

/// <summary>Operations on other nodes.</summary>
public sealed partial class GossipNode
{
    internal PeerExpectations PeerExpectations => _node.ExpectedPeers;

    internal ITransport PeerTransport => _node.Setup.Resources.Transport;

    /// <summary>Null unless the node has a seat in a shared database.</summary>
    internal ISeatAdmission? SeatAdmission => _node.Setup.Seat?.Lease;

    internal SeatView? SeatView => Seats?.Others.View;

    internal bool IsOnlyInThisDatabase(TopicId topic) =>
        _node.Outputs.Facts.IsOnlyInThisDatabase(topic);

    internal MemberContact Contact => _node.Outputs.Facts.Contact.Read(NodeClock.Pauses);

    /// <summary>All peers that this node knows, connected or not, with their reputation.</summary>
    public ImmutableArray<PeerView> Peers() => _node.Peers.Peers;

    /// <inheritdoc cref="NodePeers.ListMet"/>
    internal IEnumerable<string> ListMetPeers() =>
        _node.Outputs.Status.Latest<StatusView.Peers>() is { } peers
            ? peers.Connected.Concat(peers.Absent).Select(peer => $"{peer.Did}")
            : [];

    /// <summary>
    /// Adds a peer's address (HOST:PORT) that was found by other means, such as a cluster or a name
    /// service. It is dialled like a bootstrap address until the node stops. Above
    /// <see cref="GossipLimitOptions.ConnectionsMax"/> addresses, those that fail most often are
    /// dropped.
    /// </summary>
    /// <exception cref="GossipException">address-unusable: it is no address.</exception>
    internal void Discover(string address) => _node.Peers.Discover(address);

    /// <summary>
    /// Removes a peer that is gone for good, on this node and on all cluster members: from the list
    /// of peers, the suspected partitions and the Akka cluster. It is no longer dialled, unless it
    /// is a bootstrap address. If it comes back, it is a new member.
    /// </summary>
    /// <param name="address">Its DID or its address, as <see cref="Peers"/> shows them.</param>
    /// <exception cref="GossipException">peer-unknown, peer-self; peer-alive: it is connected.
    /// </exception>
    public void RemovePeer(string address) => _node.Peers.Remove(address);

    /// <summary>
    /// Clears the misconduct recorded for an identity and lifts its ban; a block stays. Returns its
    /// reputation before the call.
    /// </summary>
    /// <exception cref="GossipException">store-…, topic-busy, stopped.</exception>
    internal Task<PeerReputation> PardonAsync(Did peer, CancellationToken stop = default) =>
        _node.Peers.PardonAsync(peer, stop);

    /// <summary>
    /// Forbids connections with an identity until it is unblocked, also after a restart. Returns
    /// its reputation before the call.
    /// </summary>
    /// <exception cref="GossipException">peer-self, block-reason, store-…, topic-busy, stopped.
    /// </exception>
    internal Task<PeerReputation> BlockAsync(
        Did peer, string reason, CancellationToken stop = default) =>
        _node.Peers.BlockAsync(peer, reason, stop);

    /// <summary>Lifts a block; proven misconduct still counts. Returns as above.</summary>
    /// <exception cref="GossipException">store-…, topic-busy, stopped.</exception>
    internal Task<PeerReputation> UnblockAsync(Did peer, CancellationToken stop = default) =>
        _node.Peers.UnblockAsync(peer, stop);

    internal IReadOnlyList<string> ListPeersWith(string topic) =>
        [.. _node.Outputs.Facts.ComparisonsOf(IdOf(Resolve(topic).Name)).Select(peer => peer.Did)];

    internal bool HasCountedPeer(string topic) =>
        _node.Outputs.Facts.HasCountedPeer(IdOf(Resolve(topic).Name));

    /// <summary>
    /// Whether a connected peer counts as a copy of a topic, or is about to join it. A peer that
    /// declines a topic does not say so, and is therefore expected only while the topic is new.
    /// </summary>
    internal bool ExpectsCopy(TopicName name)
    {
        var (facts, node, id) = (_node.Outputs.Facts, _node.Context, _node.Topics.Find(name)?.Id);
        var holdings = id is null ? null : facts.HoldingsOf(id.Value);
        var isNew = id is null || !facts.TopicStarts.TryGetValue(id.Value, out var start)
            || node.Now.Elapsed - start.At < Options.Times.CatchUpTimeout;
        return holdings?.HasCountedPeer == true
            || (isNew && facts.FindFollowers(node.Self, name, Options.ScopeOf(name)).Any(peer =>
                (!peer.HasNoDisk || node.Self.HasNoDisk)
                && holdings?.Copies.Any(copy => copy.Did == peer.Did) != true));
    }
}
