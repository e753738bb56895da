namespace Gossip.NodeSimulation;

/// <summary>
/// A kind of accident. Its step names the machines in "at" and the seconds in "for". It ends by
/// itself and may overlap with any other, so that every subset of a story's faults is valid.
/// </summary>
internal abstract class Fault(string name, FaultKinds kind)
{
    public static IReadOnlyList<Fault> All { get; } =
    [
        new PartitionFault(), new DelayFault(), new StopFault(), new KillFault(), new PauseFault(),
        new SuspendFault(), new ClockFault(), new FullDiskFault(), new SlowDiskFault(),
        new ReplacementFault(), new BackupFault(), new ImageFault(), new CloneFault(),
        new SiteRemovalFault(), new DatabaseCutFault(), new DatabaseRestartFault(),
        new DatabaseRestoreFault(), new DatabaseClockFault(), new ScaleUpFault(),
        new ListenerLossFault(), new DatabaseDropFault(),
    ];

    public string Name => name;

    public FaultKinds Kind => kind;

    public Situation Injected => new($"faults: {name} began");

    public Situation Overlapped => new($"faults: a node was stopped or killed during {name}");

    public static Fault Get(string name) => All.FirstOrDefault(fault => fault.Name == name)
        ?? throw new FormatException($"There is no fault '{name}'.");

    /// <summary>How often seeds choose it, compared with others; 0 if it does not apply.</summary>
    public virtual int WeightIn(Planner plan) => 1;

    /// <summary>Returns random arguments, without "for".</summary>
    public virtual string Plan(Planner plan) => $"at={plan.PickFrom(plan.Nodes)}";

    public void Inject(World world, Command step)
    {
        world.Ledger.Count(Injected);
        foreach (var machine in step.List("at").Select(world.GetMachine))
        {
            foreach (var other in kind is FaultKinds.Stop or FaultKinds.Kill ? All : [])
            {
                world.Ledger.Count(
                    other.Overlapped, world.Accidents.Include(other.Kind, machine, world.Now));
            }

            Begin(new(world, machine, step, kind, IsHarmlessIn(world.Story)));
        }
    }

    /// <summary>Whether it excuses only what <see cref="Separations"/> derives from it.</summary>
    protected virtual bool IsHarmlessIn(Story story) => false;

    /// <summary>Begins the fault on one machine, and arranges for its end.</summary>
    protected abstract void Begin(Injection fault);
}
