namespace Gossip.Actors.Packages;

/// <summary>Lets a package take part in the shutdown of its node.</summary>
internal static class NodeShutdown
{
    /// <summary>
    /// Runs a step when the node begins to stop, while it can still read and publish. The step
    /// must end when its token is canceled, and log what it could not send.
    /// </summary>
    public static void AddFlush(GossipNode node, Func<CancellationToken, Task> flush) =>
        node.Flushes.Add(flush);

    /// <summary>Ends the host's handlers. Call it before a flush that delays a disposal.</summary>
    public static void AnnounceFlush(GossipNode node) => node.Flushes.Announce();
}
