using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Warns once when departed members pile up behind an unreachable one. Only an operator knows
/// whether that one is dead or behind a partition.
/// </summary>
internal sealed partial class BlockedRemovalLog(ILogger logger)
{
    /// <summary>One or two are normal during a deployment in which a node crashes.</summary>
    private const int DepartedMin = 3;

    private bool _hasWarned;

    public void Check(ClusterEvent.CurrentClusterState state)
    {
        var departed = state.Members.Count(member => member.Status == MemberStatus.Down);
        var blockers = string.Join(", ", state.Unreachable
            .Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting))
            .Select(m => RemoteAddress.ListenAddressOf(m.Address) ?? m.Address.Host));
        var isBlocked = departed >= DepartedMin && blockers.Length > 0;
        if (isBlocked && !_hasWarned)
        {
            RemovalBlocked(logger, departed, blockers);
        }

        _hasWarned = isBlocked;
    }

    [LoggerMessage(830, LogLevel.Warning,
        "The Akka cluster cannot remove {count} departed members while these members are "
        + "unreachable: {addresses}. Replication is not affected, but idle traffic grows. If they "
        + "are gone for good, run gossip peers remove for each.")]
    private static partial void RemovalBlocked(ILogger logger, int count, string addresses);
}
