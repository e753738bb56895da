namespace Gossip.Actors;

/// <summary>What a node deleted when it left or purged a topic.</summary>
/// <param name="Topic">The full name of the topic.</param>
/// <param name="Messages">The number of messages that were deleted.</param>
/// <param name="Bytes">The size of their entries.</param>
public sealed record TopicRemoval(string Topic, long Messages, long Bytes)
{
    /// <summary>The number of messages that a purge had to keep; 0 after leaving.</summary>
    public long RemainingMessages { get; init; }
}
