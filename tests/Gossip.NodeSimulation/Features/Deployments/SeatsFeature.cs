using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets the members run without disks, in the seats of a shared database. The load and most checks
/// are those of the story's other features.
/// </summary>
internal sealed class SeatsFeature : DeploymentFeature
{
    public const string FeatureName = "seats";

    private readonly Dictionary<Machine, string[]> _peers = [];

    public override string Name => FeatureName;

    /// <summary>Each start has a new address, which only the database tells the others.</summary>
    public override GossipOptions Configure(Machine machine, GossipOptions options) => options with
    {
        SharedDatabase = "Host=simulated",
        ApplicationName = "shop",
        Listen = $"{machine.Host}:{7700 + machine.Starts}",
        DataDirectory = null,
        Bootstrap = [],
        MemberSecretFile = null,
    };

    public override Task AuditAsync(Instance instance)
    {
        // A score stays in the list for a while after its node has been forgotten.
        _peers[instance.Machine] =
        [
            .. from peer in instance.Node.Peers()
               where peer.Address.Length > 0 || peer.Reputation == PeerReputation.Unknown
               select $"{peer.Address} ({peer.State})",
        ];
        return Task.CompletedTask;
    }

    public override IEnumerable<Finding> FindUnmet()
    {
        var peers =
            from node in _peers
            where node.Value.Length != World.Machines.Count - 1
            select Describe("wrong-peers", $"{node.Key} lists {string.Join(", ", node.Value)}.");
        var old =
            from seat in World.Database!.List().Seats
            where seat.SinceUse > TimeSpan.FromDays(1)
            select Describe("never-deleted", $"Seat {seat.Id} has been vacant for a day.");
        return peers.Concat(old);
    }
}
