namespace Gossip.Actors.Api.Packages;

/// <summary>The newest row with a name in an outbox's table.</summary>
/// <param name="Outbox">Tells the outbox from others.</param>
/// <param name="Topic">The topic to which it will be published.</param>
/// <param name="Name">The delay key, or else the message id.</param>
/// <param name="Version">Orders it among the node's writes of that name; null if unknown.</param>
/// <param name="DueAt">Null for a cancellation.</param>
/// <param name="Headers">The headers of the message.</param>
/// <param name="Bytes">The size of the message.</param>
internal sealed record OutboxTimer(
    string Outbox, TopicName Topic, string Name, long? Version, DateTimeOffset? DueAt,
    IReadOnlyDictionary<string, string> Headers, int Bytes);

/// <summary>What an outbox has seen of the node's timers in one topic.</summary>
internal sealed class TimerSweep
{
    public HashSet<object> Seen { get; set; } = [];

    public Task? NextWrite { get; set; }
}

/// <summary>Lets the rows of an outbox and the node's schedules replace each other.</summary>
internal static class OutboxTimers
{
    /// <summary>Returns the version of a row that is added now.</summary>
    public static long NextVersion(GossipNode node, string topic, string name) =>
        node.DelayedMessages.NextVersion(Find(node, topic), name);

    /// <summary>Deletes the schedules with these names, unless they have a higher version.
    /// </summary>
    /// <exception cref="GossipException">The node cannot write to the topic.</exception>
    public static async Task SupersedeAsync(
        GossipNode node, string topic, string outbox, Dictionary<string, long> versions,
        CancellationToken stop)
    {
        var named = node.Resolve(topic);
        await node.UseAsync(named, stop).ConfigureAwait(false);
        await node.DelayedMessages.SupersedeAsync(node.GetTopic(named.Name), outbox, versions, stop)
            .ConfigureAwait(false);
    }

    /// <summary>Returns a test of whether a later write has replaced or canceled a row.</summary>
    public static Task<Func<string, long?, bool>> ReadOverridesAsync(
        GossipNode node, string topic, string outbox, CancellationToken stop) =>
        node.DelayedMessages.ReadOverridesAsync(Find(node, topic), outbox, stop);

    /// <summary>Returns the names that others have written since the last call.</summary>
    public static Task<string[]> ListWrittenAsync(
        GossipNode node, string topic, string outbox, TimerSweep sweep, CancellationToken stop) =>
        node.DelayedMessages.ListWrittenAsync(Find(node, topic), outbox, sweep, stop);

    /// <summary>Returns null if the node cannot resolve the topic of a row.</summary>
    public static TopicName? NameOf(GossipNode node, string topic)
    {
        try
        {
            return node.Resolve(topic).Name;
        }
        catch (Exception e) when (e is GossipException or ArgumentException)
        {
            return null;
        }
    }

    private static TopicRef? Find(GossipNode node, string topic) =>
        NameOf(node, topic) is { } name ? node.Find(name) : null;
}
