namespace Gossip.Actors.Network.Discovery;

/// <summary>Tells the nodes of one installation from others with the same network name.</summary>
internal interface ILanScreen
{
    /// <summary>Returns what a node announces if it has this node's secret; empty without one.
    /// </summary>
    string TagOf(Did node);

    /// <summary>Whether an announced node is worth dialing.</summary>
    bool IsWanted(AnnouncedNode node);
}
