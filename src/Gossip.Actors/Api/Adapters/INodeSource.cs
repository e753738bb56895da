namespace Gossip.Actors.Api.Adapters;

/// <summary>A service that stands for a node, which may not have started yet.</summary>
internal interface INodeSource
{
    Task<GossipNode> WaitForNodeAsync();

    /// <summary>Returns null for a publisher of the application's own, such as a fake.</summary>
    static async Task<GossipNode?> FindAsync(IGossipPublisher publisher) =>
        publisher is INodeSource source
            ? await source.WaitForNodeAsync().ConfigureAwait(false)
            : publisher as GossipNode;
}
