namespace Gossip.NodeSimulation;

/// <summary>Makes all writes to the data directory fail.</summary>
internal sealed class FullDiskFault() : Fault("full-disk", FaultKinds.FullDisk)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? 0 : 2;

    protected override void Begin(Injection fault)
    {
        fault.Machine.Disk.Fillers++;
        fault.UndoLater(() => fault.Machine.Disk.Fillers--);
    }
}

/// <summary>Makes each commit of the store take up to the seconds in "by".</summary>
internal sealed class SlowDiskFault() : Fault("slow-disk", FaultKinds.SlowDisk)
{
    public override string Plan(Planner plan) =>
        $"{base.Plan(plan)} by={plan.Dice.Pick(0.05, 0.5, 3)}";

    protected override void Begin(Injection fault)
    {
        var slowness = fault.Step.Duration("by");
        fault.Machine.Disk.Slowness += slowness;
        fault.UndoLater(() => fault.Machine.Disk.Slowness -= slowness);
    }
}
