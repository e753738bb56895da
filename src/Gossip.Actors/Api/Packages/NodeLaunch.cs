namespace Gossip.Actors.Api.Packages;

/// <summary>A service that lets a package take part in the start of its node.</summary>
internal sealed class NodeLaunch(Func<GossipNode> start)
{
    /// <summary>Starts the node without its host, and blocks until it runs.</summary>
    /// <exception cref="GossipException">not-started, or why it could not start.</exception>
    public GossipNode StartNow() => start();

    /// <inheritdoc cref="GossipNode.SkipWhileUnused"/>
    public static void SkipWhileUnused(GossipNode node, string topic, Func<bool> isUnused) =>
        node.SkipWhileUnused(new(topic), isUnused);

    /// <summary>How long a node waits for its members after it has joined a topic.</summary>
    public static TimeSpan CatchUpTimeout(GossipNode node) => node.Options.Times.CatchUpTimeout;
}
