namespace Gossip.Actors.Node.Lifecycle;

/// <summary>How long the store of a node lasts after the node has stopped.</summary>
internal enum StoreLifetime
{
    Lasting,

    /// <summary>It is a seat, which other instances read after the node has stopped.</summary>
    Shared,

    /// <summary>See <see cref="GossipOptions.EphemeralDisk"/>.</summary>
    Deployment,

    /// <summary>The store is in memory, and ends with the node.</summary>
    Process,
}
