namespace Gossip.NodeSimulation;

/// <summary>Shuts the application down cleanly, and starts it again.</summary>
internal sealed class StopFault() : Fault("stop", FaultKinds.Stop)
{
    public override int WeightIn(Planner plan) => 2;

    public override string Plan(Planner plan) => $"at={plan.PickGroup()}";

    protected override void Begin(Injection fault) =>
        fault.Machine.HoldDown(Ending.Stop, () => fault.UndoLater(fault.Machine.Release));
}

/// <summary>
/// Kills the application: at once, "after-write", or together with the machine's "power".
/// </summary>
internal sealed class KillFault() : Fault("kill", FaultKinds.Kill)
{
    public override int WeightIn(Planner plan) => 2;

    public override string Plan(Planner plan) =>
        $"at={plan.PickGroup()} {plan.Dice.Pick("", "after-write", "power")}";

    protected override void Begin(Injection fault)
    {
        var ending = fault.Step.Has("power") ? Ending.PowerLoss
            : fault.Step.Has("after-write") ? Ending.KillAfterWrite
            : Ending.Kill;
        fault.Machine.HoldDown(ending, () => fault.UndoLater(fault.Machine.Release));
    }
}

/// <summary>Freezes the process, as SIGSTOP does. Both of its clocks keep running.</summary>
internal sealed class PauseFault() : Fault("pause", FaultKinds.Pause)
{
    protected override void Begin(Injection fault)
    {
        var process = fault.Machine.Instance?.Process;
        process?.Pause();
        fault.UndoLater(() => process?.Resume());
    }
}

/// <summary>Puts the machine to sleep. Its timers and timestamps leave that time out.</summary>
internal sealed class SuspendFault() : Fault("suspend", FaultKinds.Suspend)
{
    protected override void Begin(Injection fault)
    {
        // Omitting the same time twice would make the monotonic clock run backward.
        if (fault.Machine.Instance?.Process is not { IsPaused: false } process)
        {
            fault.End();
            return;
        }

        process.Pause();
        process.Clock.Omit(fault.Duration);
        fault.UndoLater(process.Resume);
    }
}

/// <summary>
/// Sets the wall clock wrong by the seconds in "by", and corrects it later. With "at-start", the
/// application is restarted with the wrong clock, and so sees no jump.
/// </summary>
internal sealed class ClockFault() : Fault("clock", FaultKinds.Clock)
{
    public override int WeightIn(Planner plan) => 3;

    public override string Plan(Planner plan)
    {
        var error = plan.Dice.Pick(5, 90, 7_200, 2_592_000, 2_592_000) * plan.Dice.Pick(1, -1);
        return $"{base.Plan(plan)} by={error} {plan.Maybe(0.15, "at-start")}";
    }

    protected override void Begin(Injection fault)
    {
        var (machine, error) = (fault.Machine, fault.Step.Duration("by"));
        if (fault.Step.Has("at-start"))
        {
            fault.World.Accidents.Begin(FaultKinds.Kill, [machine]).End();
            machine.HoldDown(Ending.PowerLoss, machine.Release);
        }

        machine.Hardware.ClockError += error;
        fault.UndoLater(() => machine.Hardware.ClockError -= error);
    }
}
