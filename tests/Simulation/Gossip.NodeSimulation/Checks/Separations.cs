namespace Gossip.NodeSimulation;

/// <summary>
/// Tells the checks when seats with a link through the database may be partitioned: while they
/// switch to it, and while neither it nor the direct routes work.
/// </summary>
internal sealed class Separations(World world)
{
    /// <summary>A silent connection ends after 9 seconds, and the next dial waits for 3.</summary>
    public static readonly TimeSpan SwitchTime = TimeSpan.FromSeconds(14);

    /// <summary>An attempt at the direct route can take 5 seconds, and the next follows after 10.
    /// </summary>
    public static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(18);

    /// <summary>A worker reports its progress well within this time after a reconnect.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    private readonly List<Accident> _routeFaults = [];
    private readonly List<Accident> _linkFaults = [];
    private Accident? _partition;

    /// <summary>Whether a partition or a delay was active at or after a time.</summary>
    public bool WereRoutesImpaired(TimeSpan since) => WasAnyActive(_routeFaults, since);

    /// <summary>Whether seats may have had no way to connect, at or after a time.</summary>
    public bool WereUnreachable(TimeSpan since) => world.Story.HasLink
        ? _partition is not null && !(_partition.Until < since)
        : world.Accidents.Include(FaultKinds.Partition, since: since);

    /// <summary>Returns the kinds of faults that the link has overcome, from a time until now.
    /// </summary>
    public FaultKinds FindOvercome(TimeSpan time) => world.Story.HasLink
        && !world.Accidents.Include(FaultKinds.Partition, since: time - SettlingTime)
            ? FaultKinds.Partition
            : FaultKinds.None;

    public void RecordRouteFault(Injection fault)
    {
        if (world.Story is not { HasLink: true, HasNoRoutes: false })
        {
            return;
        }

        Record(_routeFaults, fault);
        if (fault.Accident.Kind == FaultKinds.Partition)
        {
            var partition = world.Accidents.Begin(FaultKinds.Partition, fault.Accident.Machines);
            var length = fault.Duration < SwitchTime ? fault.Duration : SwitchTime;
            world.Loop.Schedule(length, partition.End);
        }
    }

    public void RecordLinkFault(Injection fault)
    {
        if (world.Story.HasLink)
        {
            Record(_linkFaults, fault);
        }
    }

    private static bool WasAnyActive(List<Accident> faults, TimeSpan since) =>
        faults.Exists(fault => !(fault.Until < since));

    private void Record(List<Accident> faults, Injection fault)
    {
        faults.Add(fault.Accident);
        Update();
        world.Loop.Schedule(fault.Duration + SwitchTime + 0.001.Seconds(), Update);
    }

    /// <summary>Seats that have lost their link notice that and reconnect, as with a route.
    /// </summary>
    private void Update()
    {
        var isApart = WasAnyActive(_linkFaults, world.Now - SwitchTime)
            && (world.Story.NeedsLink || WereRoutesImpaired(world.Now - ReturnTime));
        if (isApart && _partition is not { Until: null })
        {
            _partition = world.Accidents.Begin(FaultKinds.Partition, world.Machines);
        }
        else if (!isApart && _partition is { Until: null })
        {
            _partition.End();
        }
    }
}
