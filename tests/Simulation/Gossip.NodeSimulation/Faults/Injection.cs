namespace Gossip.NodeSimulation;

/// <summary>One fault on one machine, while it lasts.</summary>
internal sealed class Injection
{
    private readonly List<Machine> _involved;

    public Injection(World world, Machine machine, Command step, FaultKinds kind, bool isHarmless)
    {
        (World, Machine, Step) = (world, machine, step);
        _involved = [machine];
        Accident = isHarmless
            ? world.Accidents.BeginHarmless(kind, _involved)
            : world.Accidents.Begin(kind, _involved);
    }

    public World World { get; }

    public Machine Machine { get; }

    public Command Step { get; }

    public Accident Accident { get; }

    public TimeSpan Duration => Step.Duration("for");

    public void Involve(IEnumerable<Machine> others) => _involved.AddRange(others);

    /// <summary>Lets the fault concern another machine than the one that its step names.</summary>
    public void MoveTo(Machine other) => _involved[0] = other;

    public void AfterDuration(Action action) => World.Loop.Schedule(Duration, action);

    /// <summary>Undoes and ends the fault after its duration.</summary>
    public void UndoLater(Action undo) => AfterDuration(() =>
    {
        undo();
        End();
    });

    /// <summary>Restarts a machine with other content on its disk, and ends the fault.</summary>
    public void EndWithOtherDisk(Machine machine, Ending ending, Action replace) =>
        machine.HoldDown(ending, () =>
        {
            World.Copies.ReplaceDisks(machine.Name, replace);
            machine.Release();
            End();
        });

    public void End()
    {
        Accident.End();
        World.Trace.Add("story", $"{Step.Name} at {Machine} has ended");
    }
}
