using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets the last member of a story with seats keep its disk, or with "two" the last two of at least
/// four. They connect to every instance. Only the promises for members with disks are then checked.
/// </summary>
internal sealed class DiskMembersFeature : DeploymentFeature
{
    public const string FeatureName = "disk-members";

    private readonly List<string> _addresses = [];

    public override string Name => FeatureName;

    public override string PlanSettings(Dice dice) => dice.Pick("", "two");

    /// <summary>An instance with a seat has a new address at each start.</summary>
    public override void Prepare() => _addresses.AddRange(
        from machine in World.Machines
        select machine.Database is null
            ? machine.PeerAddress
            : World.Network.AddBalancer(
                machine.Hardware, 7700, () => SeatsFeature.AddressOf(machine)));

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        machine.Database is null
            ? options with
            {
                ApplicationName = "shop",
                Bootstrap = [.. _addresses.Where(other => other != machine.Original.PeerAddress)],
            }
            : options;
}
