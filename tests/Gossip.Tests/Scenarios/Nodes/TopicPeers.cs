using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.Tests.Nodes;

internal static class TopicPeers
{
    /// <summary>
    /// Returns the peers of a topic once there are any. A timer updates that list, so a peer can
    /// exchange messages before it is listed.
    /// </summary>
    public static async Task<IReadOnlyList<string>> WaitForPeersOfAsync(
        this GossipNode node, string topic)
    {
        await Cluster.UntilAsync(
            () => Task.FromResult(node.ConnectedPeersOf(topic).Count > 0),
            () => $"'{topic}' has no peer");
        return node.ConnectedPeersOf(topic);
    }
}
