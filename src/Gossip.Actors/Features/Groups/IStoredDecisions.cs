using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// The role of a feature that stores an operator's decisions about groups for other nodes to find.
/// It takes the place of the coordinator and the peers, so the node knows no workers.
/// </summary>
internal interface IStoredDecisions : IPeerFloors
{
    /// <exception cref="GossipException">group-unknown, not-caught-up, store-….</exception>
    Task StoreAsync(GroupCall decision);

    /// <summary>Whether an instance runs that has the group, and that its owner admits.</summary>
    Task<bool> MayHaveWorkersAsync(GroupId id, CancellationToken stop);
}
