namespace Gossip.Actors.Protocol;

/// <summary>
/// Says what a topic must guard against when the node was started from a disk that can be an image
/// or a snapshot. A topic has none if no other node can hold its entries.
/// </summary>
internal sealed record RollbackRisk
{
    /// <summary>Returns the peers and addresses that the node dials.</summary>
    public required Func<IEnumerable<PeerView>> ReadPeers { get; init; }

    /// <summary>Whether the node already knows that its store may lack its own entries.</summary>
    public required Func<bool> IsLossKnown { get; init; }

    /// <summary>Whether a peer has revealed that in this run, perhaps in another topic.</summary>
    public Func<bool> IsLossRevealed { get; init; } = () => false;

    /// <summary>Whether the node doubts its clock, and does not know the right time.</summary>
    public Func<bool> IsTimeUnknown { get; init; } = () => false;

    /// <summary>Whether the topic was joined in this run, so that it has no logs to continue.
    /// </summary>
    public bool IsJoined { get; init; }

    /// <summary>Whether this run began at the stored position, and has skipped none.</summary>
    public bool ContinuesPositions { get; init; }

    /// <summary>
    /// Returns the last position to skip above a used one; null if the store cannot skip any.
    /// </summary>
    public Func<long, long>? FindGapEnd { get; init; }
}
