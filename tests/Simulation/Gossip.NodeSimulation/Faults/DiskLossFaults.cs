using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Storage.Keys;

namespace Gossip.NodeSimulation;

/// <summary>
/// Loses a machine, and starts an empty one in its place. With "keep-key", it gets the old key.
/// With "planned", the old one shuts down cleanly, as in a deployment.
/// </summary>
internal sealed class ReplacementFault() : Fault("replace", FaultKinds.Replacement)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? 0 : 2;

    public override string Plan(Planner plan) =>
        $"{base.Plan(plan)} {plan.Maybe(0.3, "keep-key")} {plan.Maybe(0.3, "planned")}";

    protected override void Begin(Injection fault)
    {
        var (machine, disk) = (fault.Machine, fault.Machine.Disk);

        // The settings of all sites name the keys of the hub.
        var keepsKey = fault.Step.Has("keep-key")
            || (fault.World.Story.Sites.Count > 0 && !machine.IsSite);
        machine.HoldDown(fault.Step.Has("planned") ? Ending.Stop : Ending.PowerLoss, () =>
        {
            var kept = disk.CreateImage().Where(file => keepsKey && file.Name == KeyFile.Name);
            fault.World.Copies.ReplaceDisks(machine.Name, () => disk.Load(kept));
            fault.UndoLater(machine.Release);
        });
    }
}

/// <summary>Makes a backup with the product's own tool, and later restores it.</summary>
internal sealed class BackupFault() : Fault("backup", FaultKinds.Backup)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? 0 : 1;

    public override string Plan(Planner plan) => $"at={plan.PickGroup()}";

    protected override void Begin(Injection fault)
    {
        var (machine, disk) = (fault.Machine, fault.Machine.Disk);
        if (machine.Serving is null)
        {
            fault.End();
            return;
        }

        var file = fault.World.PathOf($"backup-{fault.World.Accidents.All.Count}.zip");
        GossipBackup.Write(disk.Path, file, progress: null);
        fault.AfterDuration(() => fault.EndWithOtherDisk(machine, Ending.PowerLoss, () =>
        {
            disk.Load([]);
            GossipBackup.Restore(file, disk.Path, progress: null);
        }));
    }
}

/// <summary>
/// Takes an image of the disk, and later rolls the machine back to it. With "cold", the
/// application is stopped for the image. Without "reboot", only the volume is rolled back.
/// Machines that are restored together reach only each other for the seconds in "isolated".
/// </summary>
internal sealed class ImageFault() : Fault("image", FaultKinds.Image)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? 0 : 3;

    public override string Plan(Planner plan)
    {
        // A log forks only if its author meets none but outdated peers, which is rare by chance.
        var dice = plan.Dice;
        var group = plan.Nodes.Count > 2 && dice.Chance(0.4)
            ? string.Join(',', dice.PickSeveral(plan.Nodes, 2)) + $" isolated={dice.Seconds(5, 40)}"
            : plan.PickGroup();
        return $"at={group} {plan.Maybe(0.4, "cold")} {plan.Maybe(0.4, "reboot")}";
    }

    protected override void Begin(Injection fault)
    {
        if (!fault.Step.Has("cold"))
        {
            RollBackLater(fault);
            return;
        }

        fault.Machine.HoldDown(Ending.Stop, () =>
        {
            RollBackLater(fault);
            fault.Machine.Release();
        });
    }

    private static void RollBackLater(Injection fault)
    {
        var machine = fault.Machine;
        var image = machine.Disk.CreateImage();
        var ending = fault.Step.Has("reboot") ? Ending.PowerLoss : Ending.Kill;
        fault.AfterDuration(() =>
        {
            Isolate(fault);
            fault.EndWithOtherDisk(machine, ending, () => machine.Disk.Load(image));
        });
    }

    private static void Isolate(Injection fault)
    {
        var others = string.Join(',', fault.World.Story.Nodes.Except(fault.Step.List("at")));
        if (fault.Step.Find("isolated") is { } seconds && others.Length > 0)
        {
            var step = Command.Parse($"partition at={fault.Machine} from={others} for={seconds}");
            Get(step.Name).Inject(fault.World, step);
        }
    }
}

/// <summary>
/// Starts a second machine from an image, which gets half of the original's load. At the end, it
/// is given an empty data directory, as the manual says.
/// </summary>
internal sealed class CloneFault() : Fault("clone", FaultKinds.Clone)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? 0 : 1;

    protected override void Begin(Injection fault)
    {
        var (world, original) = (fault.World, fault.Machine);
        if (world.Machines.Exists(machine => machine.Original != machine))
        {
            // One clone is enough, and each further node makes the run slower.
            fault.End();
            return;
        }

        var clone = new Machine(world, $"{original}2", original);
        clone.Disk.Load(original.Disk.CreateImage());
        world.Machines.Add(clone);
        fault.Involve([clone]);
        clone.StartUnlessHeld();
        fault.AfterDuration(
            () => fault.EndWithOtherDisk(clone, Ending.Stop, () => clone.Disk.Load([])));
    }
}
