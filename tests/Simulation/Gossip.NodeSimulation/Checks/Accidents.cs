namespace Gossip.NodeSimulation;

/// <summary>The faults that were injected, for checks whose promise has exceptions.</summary>
internal sealed class Accidents(EventLoop loop)
{
    /// <summary>The time that nodes get to reconnect and to recover after a fault.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(45);

    private readonly List<Accident> _all = [];
    private readonly List<Accident> _harmless = [];

    public IReadOnlyList<Accident> All => _all;

    /// <summary>The kinds that have begun so far, on any machine.</summary>
    public FaultKinds Kinds { get; private set; }

    public bool IsAnyActive => _all.Concat(_harmless).Any(accident => accident.Until is null);

    public Accident Begin(FaultKinds kind, IReadOnlyList<Machine> machines)
    {
        Kinds |= kind;
        _all.Add(new(loop, kind, machines));
        return _all[^1];
    }

    /// <summary>Begins a fault that excuses nothing by itself. The story only waits for its end.
    /// </summary>
    public Accident BeginHarmless(FaultKinds kind, IReadOnlyList<Machine> machines)
    {
        _harmless.Add(new(loop, kind, machines));
        return _harmless[^1];
    }

    /// <summary>The shutdown after a story excuses what a stop does, but is not its fault.
    /// </summary>
    public void BeginFinalStop(IReadOnlyList<Machine> machines) =>
        _all.Add(new(loop, FaultKinds.Stop, machines));

    /// <summary>Whether such a fault was active at or after a time; by default ever, anywhere.
    /// </summary>
    public bool Include(FaultKinds kinds, Machine? at = null, TimeSpan since = default) =>
        _all.Exists(accident => (accident.Kind & kinds) != 0
            && (at is null || accident.Involves(at))
            && (accident.Until ?? loop.Now) >= since);

    /// <summary>Whether all faults at or after a time were of these kinds, on one machine.
    /// </summary>
    public bool AreOnly(FaultKinds kinds, Machine at, TimeSpan since) => _all
        .Where(accident => (accident.Until ?? loop.Now) >= since)
        .All(accident => (accident.Kind & kinds) != 0 && accident.Machines.SequenceEqual([at]));
}

/// <summary>One injected fault. A partition involves the machines on both of its sides.</summary>
internal sealed class Accident(EventLoop loop, FaultKinds kind, IReadOnlyList<Machine> machines)
{
    public FaultKinds Kind => kind;

    public IReadOnlyList<Machine> Machines => machines;

    public TimeSpan From { get; } = loop.Now;

    /// <summary>Null while the fault lasts.</summary>
    public TimeSpan? Until { get; private set; }

    /// <summary>A clone shares the network of its original.</summary>
    public bool Involves(Machine machine) => machines.Contains(machine)
        || ((kind & FaultKinds.OfLocation) != 0 && machines.Contains(machine.Original));

    public void End() => Until = loop.Now;
}
