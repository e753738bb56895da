namespace Gossip.Actors.Packages;

/// <summary>Tells a package whether its node belongs to a fleet.</summary>
internal static class FleetNodes
{
    /// <summary>Whether the node is meant to have peers that are not cluster members.</summary>
    public static bool HasGuests(GossipNode node) => node.Options.HasGuests;
}
