namespace Gossip.Actors.Api.Packages;

/// <summary>Gives the packages the node's <see cref="ActionGate"/>.</summary>
internal static class IrreversibleActions
{
    /// <summary>
    /// Returns whether the node may take a step that cannot be undone on what it knows of a topic.
    /// Ask only when a step is due, after reading what it depends on, and then about every second.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="topic">The topic in which another node can have made the step wrong.</param>
    /// <param name="steps">What waits, for a problem's text, as in "the wills of clients".</param>
    /// <param name="waitAlone">How long a node without its members waits for them.</param>
    /// <param name="waitIfRestored">The same for a node whose store may be much older.</param>
    /// <param name="needsReliableTime">Whether the time of day has made the step due.</param>
    public static bool AreAllowed(
        GossipNode node, string topic, string steps, TimeSpan waitAlone, TimeSpan waitIfRestored,
        bool needsReliableTime)
    {
        var clock = needsReliableTime ? ActionClock.Shared : ActionClock.None;
        return node.Find(node.Resolve(topic).Name) is { } joined
            && node.Gates.Judge(joined.Id, steps).Allows(new(waitAlone, waitIfRestored, clock));
    }

    /// <inheritdoc cref="ActionGates.PrepareAsync"/>
    public static Task<bool> PrepareAsync(GossipNode node, string topic, CancellationToken stop) =>
        node.Find(node.Resolve(topic).Name) is { } joined
            ? node.Gates.PrepareAsync(joined.Id, stop)
            : Task.FromResult(false);
}
