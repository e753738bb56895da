namespace Gossip.NodeSimulation;

/// <summary>Checks the number of messages that a site reports as unsent.</summary>
internal sealed class UnsentCheck(FleetFeature fleet)
{
    /// <summary>A site counts once a second.</summary>
    private static readonly TimeSpan CountTime = TimeSpan.FromSeconds(3);

    private readonly Dictionary<Machine, long> _reported = [];

    private World World => fleet.World;

    /// <summary>Withdrawn messages, and those of another disk, need not be counted.</summary>
    public void Check(Instance site)
    {
        var (accidents, machine) = (World.Accidents, site.Machine);
        if (!machine.IsSite || accidents.Include(FaultKinds.DiskLoss)
            || accidents.Include(FaultKinds.SiteRemoval | FaultKinds.Hindrance, machine)
            || site.Node.Status().Unsent is not { } unsent)
        {
            _reported.Remove(machine);
            return;
        }

        var hub = World.Machines.FindAll(other => !other.IsSite);
        var lacking = fleet.Publisher.Messages.Values.Count(message => message.Sender == machine
            && message.IsAcknowledged && message.SentAt + CountTime < World.Now
            && !hub.Exists(node => World.Copies.HasHeld(node.Disk, message.Marker)));
        if (unsent.Messages < lacking)
        {
            fleet.Fail("unsent-too-low", $"{site} reports {unsent}, but the hub lacks {lacking}.");
        }

        _reported[machine] = unsent.Messages;
    }

    public IEnumerable<Finding> FindUnmet() =>
        from report in _reported
        where report.Value > 0
        select fleet.Describe("unsent-remains", $"{report.Key} reports {report.Value} messages.");
}
