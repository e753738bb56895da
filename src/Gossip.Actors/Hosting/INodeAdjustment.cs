namespace Gossip.Actors.Hosting;

/// <summary>A service through which a test changes the node of <c>AddGossip</c>.</summary>
internal interface INodeAdjustment
{
    /// <summary>Returns what the node uses instead of the application's own choices.</summary>
    (GossipOptions Options, GossipDependencies Parts) Apply(
        GossipOptions options, GossipDependencies parts);
}
