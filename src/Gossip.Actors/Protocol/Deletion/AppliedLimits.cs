namespace Gossip.Actors.Protocol.Deletion;

/// <summary>Combines all limits that concern one topic on this node.</summary>
/// <param name="Chosen">From <c>retention.topics</c> and a library.</param>
/// <param name="OfPolicy">From the topic's owner. No setting extends them.</param>
/// <param name="OfAllTopics"><c>retention.keep</c> and <c>retention.topic-bytes-max</c>.</param>
/// <param name="IsProtected">Whether no limit applies at all.</param>
internal sealed record AppliedLimits(
    ChosenLimits Chosen, KeepBounds OfPolicy, KeepBounds OfAllTopics, bool IsProtected)
{
    /// <summary>Set for a memory topic, which trims itself by these limits alone.</summary>
    public MemoryLimits? InMemory { get; init; }

    /// <summary>The chosen limits. They drop unread messages, but never an only copy.</summary>
    public KeepBounds Sparing => IsProtected || InMemory is not null
        ? default
        : new(Chosen.Keep?.Value ?? default, Chosen.Bytes?.Value ?? 0);

    /// <summary>
    /// The limits for all topics, unless a setting for this one allows more. A library cannot
    /// extend them, because the application has set them.
    /// </summary>
    public KeepBounds OfNode => IsProtected ? default : new(
        Extends(Chosen.Keep?.Source, Sparing.Keep.Ticks, OfAllTopics.Keep.Ticks)
            ? default
            : OfAllTopics.Keep,
        Extends(Chosen.Bytes?.Source, Sparing.Bytes, OfAllTopics.Bytes) ? 0 : OfAllTopics.Bytes);

    public KeepBounds Effective => InMemory is var (keep, bytes) ? new(keep, bytes)
        : IsProtected ? default
        : Sparing.And(OfNode).And(OfPolicy);

    public static AppliedLimits Of(
        GossipRetentionOptions retention, TopicName topic, ChosenLimits chosen,
        KeepBounds ofPolicy = default) => new(
        chosen, ofPolicy, new(retention.Keep, retention.TopicBytesMax),
        topic == SystemTopic.Trust || retention.Protects(topic));

    private static bool Extends(LimitSource? source, long chosen, long general) =>
        source == LimitSource.Setting && KeepBounds.IsLower(general, chosen);
}
