namespace Gossip.Actors.Api.Contracts;

/// <summary>
/// Refuses what a node without a store would lose silently. Such a node still reads and relays
/// messages, and has requests and memory topics.
/// </summary>
internal static class StoreRequirement
{
    public const string NullDatabase =
        "The connection string of its database is null. Check the name of that string, and that "
        + "the configuration of this environment has it. ";

    private const string Remedies =
        "Set SharedDatabase or DataDirectory. If everything may be lost when the node stops, as in "
        + "a test, set DataDirectory to none in the configuration (to null in HOCON), or "
        + "AllowInMemory to true in code.";

    /// <param name="options">The options of the node.</param>
    /// <param name="feature">What needs the store, as the subject of a sentence.</param>
    /// <param name="topic">Any text that names the feature's topic; null if it has several.</param>
    /// <exception cref="GossipException">no-store.</exception>
    public static void RequireStore(this GossipOptions options, string feature, string? topic)
    {
        if (options is { DataDirectory: null, Database: null, HasSeat: false, AllowInMemory: false }
            && !DurableFeature.IsMemoryTopic(topic))
        {
            throw new GossipException(
                GossipErrorCodes.NoStore,
                $"{feature}{(topic is null ? "" : $" '{topic}'")} needs a store, but this node has "
                + "neither a data directory nor a database. "
                + (options.HasNullDatabase ? NullDatabase : "") + Remedies);
        }
    }

    /// <summary>Only its owner's key can change a topic, and a node's own database has no key.
    /// </summary>
    /// <exception cref="GossipException">no-store.</exception>
    public static void RequireLastingKey(this GossipOptions options, string topic)
    {
        options.RequireStore("The owner of the topic", topic);
        if (options is { DataDirectory: null, Database: not null, AllowInMemory: false })
        {
            throw new GossipException(
                GossipErrorCodes.NoStore,
                $"This node cannot own the topic '{topic}', because it gets a new key at each "
                + "start. Set DataDirectory, which keeps the key, in addition to Database.");
        }
    }

    /// <summary>A publish needs no store if a peer confirms it.</summary>
    /// <exception cref="GossipException">no-store.</exception>
    public static void RequireStore(this GossipOptions options, TopicName topic, PublishOptions how)
    {
        if (topic.IsInMemory || how.NeedsNoStore)
        {
            return;
        }

        if (options.IsStandIn)
        {
            throw new GossipException(
                GossipErrorCodes.NoStore,
                $"Nothing can be published to '{topic}', because a tool has started the "
                + "application only to inspect it. Publish after the host has started, or skip the "
                + "call if Assembly.GetEntryAssembly() is not your application.");
        }

        if (how.Acks == Acks.Local)
        {
            options.RequireStore("A publish that waits for no peer in the topic", topic.Value);
        }
    }
}
