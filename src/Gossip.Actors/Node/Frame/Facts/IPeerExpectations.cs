namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>What the lower layers need to know of <see cref="PeerExpectations"/>.</summary>
internal interface IPeerExpectations
{
    /// <summary>Whether the settings name an address to dial.</summary>
    bool HasBootstrap { get; }

    /// <summary>Whether the node looks for peers on the LAN or in a peer source.</summary>
    bool DiscoversPeers { get; }

    /// <summary>Whether the node knows a peer in this run, or has a way to find one.</summary>
    bool KnowsOrSeeksPeers { get; }

    /// <summary>Whether another node can have been a member before this one started.</summary>
    bool CanHaveOlderMembers { get; }

    /// <summary>Whether a member can connect without having heard from this node.</summary>
    bool AwaitsMembers { get; }

    /// <summary>Whether every member is known to have a seat in this node's database.</summary>
    bool HasOnlySeatedMembers { get; }

    /// <summary>Whether to wait for a peer that returns entries which the store has lost.</summary>
    /// <param name="isRestored">Whether the store is known to be an older copy.</param>
    /// <param name="isInDoubt">Whether the store merely cannot rule that out.</param>
    bool ExpectsOwnEntries(bool isRestored, bool isInDoubt);
}
