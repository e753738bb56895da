namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// Says what a topic must guard against when the node was started from a disk that can be an image
/// or a snapshot. A topic has none if no other node can hold its entries.
/// </summary>
/// <param name="FindGapEnd">
/// Returns the last position to skip above a used one at a time; null if the store cannot skip any.
/// </param>
internal sealed record RollbackRisk(Func<long, DateTimeOffset, long>? FindGapEnd = null)
{
    /// <summary>Whether the topic was joined in this run, so that it has no logs to continue.
    /// </summary>
    public bool IsJoined { get; init; }

    /// <summary>Whether this run began at the stored position, and has skipped none.</summary>
    public bool ContinuesPositions { get; init; }

    /// <summary>Whether the store has noticed that it was moved, copied or restored.</summary>
    public bool IsStoreMoved { get; init; }

    /// <summary>Whether a first copy of the topic can bring entries of this node.</summary>
    public bool MayHaveHeld { get; init; }

    /// <summary>Whether the node already knows that its store may lack its own entries.</summary>
    public bool IsLossKnown(TopicFacts facts) => facts.IsLossRevealed || facts.IsRecovering
        || IsStoreMoved || (MayHaveHeld && facts.IsFirstCopy);
}
