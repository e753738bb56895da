namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>A feature that relies on stored messages, and therefore refuses a memory topic.
/// </summary>
internal sealed class DurableFeature(string purpose, string reason, string advice)
{
    private const string UseDurable = $"Use a topic without the prefix '{TopicName.MemoryPrefix}'";

    public static DurableFeature TopicActors { get; } = new(
        "a topic actor", "an actor rebuilds its state from old messages",
        $"{UseDurable}, or read this one with a subscription or a consumer group.");

    public static DurableFeature ActorDeadLetters { get; } = new(
        "the dead letters of a topic actor", "they must last until somebody examines them",
        $"{UseDurable}, or FailurePolicy.Skip.");

    public static DurableFeature Entities { get; } = new(
        "replicated entities, kv keys or counters", "they are computed from all their events",
        $"{UseDurable}.");

    public static DurableFeature LatestValues { get; } = new(
        "latest values", "a value must last until it is replaced",
        $"{UseDurable}, or publish ordinary messages to this one.");

    public static DurableFeature Delays { get; } = new(
        "delayed messages", "they are stored until they are due",
        $"{UseDurable}, or publish without a delay.");

    public static DurableFeature Recurrences { get; } = new(
        "recurring messages", "each must be handled once, also after a restart", $"{UseDurable}.");

    public static DurableFeature Outboxes { get; } = new(
        "an outbox", "an outbox promises that its messages are not lost",
        $"{UseDurable}, or publish to this one directly.");

    public static DurableFeature Protection { get; } = new(
        "protection from retention", "its messages always expire",
        $"{UseDurable}, or raise its limits in retention.topics.");

    /// <inheritdoc cref="RefusalOf" path="/param"/>
    public static bool IsMemoryTopic(string? topic) =>
        PastedText.TrimTopic(topic ?? "").AsSpan().StartsWith(TopicName.MemoryPrefix);

    /// <summary>Returns null unless the text names a memory topic.</summary>
    /// <param name="topic">Any text that names a topic. It is not validated.</param>
    public string? RefusalOf(string? topic) =>
        IsMemoryTopic(topic)
            ? $"The memory topic '{topic}' cannot be used for {purpose}, because {reason}. {advice}"
            : null;

    /// <inheritdoc cref="RefusalOf" path="/param"/>
    /// <exception cref="GossipException">topic-in-memory.</exception>
    public void ThrowIfInMemory(string? topic)
    {
        if (RefusalOf(topic) is { } refusal)
        {
            throw new GossipException(GossipErrorCodes.TopicInMemory, refusal);
        }
    }
}
