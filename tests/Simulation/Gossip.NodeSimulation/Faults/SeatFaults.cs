namespace Gossip.NodeSimulation;

/// <summary>A fault of stories with seats. It has no effect if shrinking has removed them.
/// </summary>
internal abstract class SeatFault(string name, FaultKinds kind, int weight) : Fault(name, kind)
{
    public override int WeightIn(Planner plan) => plan.HasSeats ? weight : 0;

    protected sealed override void Begin(Injection fault)
    {
        if (fault.World.Database is { } database)
        {
            Begin(fault, database);
        }
        else
        {
            fault.End();
        }
    }

    protected abstract void Begin(Injection fault, SimulatedDatabase database);
}

/// <summary>
/// Separates a machine from the database. With "reset", the server notices that at once, and frees
/// the instance's lock.
/// </summary>
internal sealed class DatabaseCutFault() : SeatFault("database-cut", FaultKinds.DatabaseCut, 2)
{
    public override string Plan(Planner plan) =>
        $"at={plan.PickGroup()} {plan.Maybe(0.5, "reset")}";

    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        var location = fault.Machine.Hardware.Location;
        fault.World.Separations.RecordLinkFault(fault);
        database.Cut(
            location, fault.Step.Has("reset") ? TimeSpan.Zero : SimulatedDatabase.KeepAliveTime);
        fault.UndoLater(() => database.Heal(location));
    }
}

/// <summary>
/// Keeps breaking the connections of a machine to the database, also between a commit and its
/// answer. A new connection usually works.
/// </summary>
internal sealed class DatabaseDropFault() : SeatFault("database-drop", FaultKinds.DatabaseDrop, 4)
{
    public override string Plan(Planner plan) => $"at={plan.PickGroup()}";

    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        database.Unsteady.Add(fault.Machine);
        fault.UndoLater(() => database.Unsteady.Remove(fault.Machine));
    }
}

/// <summary>
/// Breaks only the connection on which an instance receives the packets of its links, and refuses a
/// new one. If it is "silent", the instance needs some seconds to notice that.
/// </summary>
internal sealed class ListenerLossFault() : SeatFault("listener-loss", FaultKinds.ListenerLoss, 4)
{
    public override int WeightIn(Planner plan) => plan.HasLink ? base.WeightIn(plan) : 0;

    public override string Plan(Planner plan) => $"{base.Plan(plan)} {plan.Maybe(0.5, "silent")}";

    protected override bool IsHarmlessIn(Story story) => true;

    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        fault.World.Separations.RecordLinkFault(fault);
        fault.UndoLater(database.BreakListener(fault.Machine, fault.Step.Has("silent")));
    }
}

/// <summary>Stops the database server, which frees all locks, and starts it again.</summary>
internal sealed class DatabaseRestartFault()
    : SeatFault("database-restart", FaultKinds.DatabaseRestart, 2)
{
    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        fault.Involve(fault.World.Machines);
        fault.World.Separations.RecordLinkFault(fault);
        database.Stop();
        fault.UndoLater(database.Start);
    }
}

/// <summary>Takes an image of the database, and later rolls all seats back to it, as a failover to
/// a standby that is behind does.</summary>
internal sealed class DatabaseRestoreFault()
    : SeatFault("database-restore", FaultKinds.DatabaseRestore, 2)
{
    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        var world = fault.World;
        var restore = database.CreateImage();
        fault.Involve(world.Machines);
        fault.UndoLater(() =>
        {
            var restart = Command.Parse($"database-restart at={fault.Machine} for=2");
            Get(restart.Name).Inject(world, restart);
            world.Copies.ReplaceDisks("database", restore);
            world.Seats.RecordRestore(database);
        });
    }
}

/// <summary>
/// Lets the clock of the database jump ahead by more than a day, so that vacant seats are deleted.
/// For a moment, the leases of all others look expired.
/// </summary>
internal sealed class DatabaseClockFault() : SeatFault("next-day", FaultKinds.DatabaseClock, 2)
{
    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        fault.Involve(fault.World.Machines);
        database.ClockError += TimeSpan.FromHours(25);
        fault.End();
    }
}

/// <summary>
/// Runs a further instance beside a machine, which gets half of its load and then ends for good.
/// That leaves a vacant seat, as a rolling deployment does. It shuts down cleanly, unless it ends
/// by a "kill" or loses its "power".
/// </summary>
internal sealed class ScaleUpFault() : SeatFault("scale-up", FaultKinds.ScaleUp, 5)
{
    public override string Plan(Planner plan) =>
        $"{base.Plan(plan)} {plan.Dice.Pick("", "kill", "kill", "power")}";

    protected override void Begin(Injection fault, SimulatedDatabase database)
    {
        var world = fault.World;
        if (fault.Machine.Database is null)
        {
            fault.End();
            return;
        }

        var name = $"{fault.Machine}{world.Accidents.All.Count}";
        var extra = new Machine(world, name, fault.Machine);
        world.Machines.Add(extra);
        fault.MoveTo(extra);
        extra.StartUnlessHeld();
        var ending = fault.Step.Has("power") ? Ending.PowerLoss
            : fault.Step.Has("kill") ? Ending.Kill
            : Ending.Stop;
        fault.AfterDuration(() =>
        {
            var kind = ending == Ending.Stop ? FaultKinds.Stop : FaultKinds.Kill;
            var end = world.Accidents.Begin(kind, [extra]);
            extra.HoldDown(ending, () =>
            {
                world.Machines.Remove(extra);
                end.End();
                fault.End();
            });
        });
    }
}
