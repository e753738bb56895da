namespace Gossip.Actors;

/// <summary>The role of a node in a fleet, which selects the settings for that role.</summary>
public enum GossipPreset
{
    None,

    /// <summary>A node to which hundreds of sites connect.</summary>
    Hub,

    /// <summary>A node that exchanges data with a hub, and may be offline for weeks.</summary>
    Site,
}
