namespace Gossip.Actors.Protocol;

/// <summary>
/// Identity of this node: its key, this run of its process, its network and address.
/// </summary>
public sealed record LocalNode(Did Did, ulong Instance, string Network, string ListenAddress)
{
    /// <summary>Name of its region; empty for none.</summary>
    public string Region { get; init; } = "";

    /// <summary>Whether the node's store is in memory, or on a disk that does not last.</summary>
    internal bool HasNoDisk { get; init; }

    /// <summary>
    /// The hash of the name of an application whose instances replicate each other's topics. It is
    /// 0 without such a name, and for a store that is in memory or shared.
    /// </summary>
    internal ulong Application { get; init; }

    /// <summary>Whether both are in one region. Nodes without a region are in none.</summary>
    internal bool IsInRegion(string region) => region.Length > 0 && region == Region;
}
