namespace Gossip.NodeSimulation;

/// <summary>An event at a node, at which a fault can be aimed with an argument such as "on=fork".
/// </summary>
internal enum Moment
{
    /// <summary>The node has connected to a peer.</summary>
    Connect,

    /// <summary>The node has told a caller that a write is stored.</summary>
    Receipt,

    /// <summary>The node has found a fork.</summary>
    Fork,

    /// <summary>The node has published a withdrawn message again.</summary>
    Republish,

    /// <summary>The node has canceled a delayed message.</summary>
    Cancel,

    /// <summary>The node has published a delayed message.</summary>
    Due,

    /// <summary>A device asks the node for a session that another connection still has.</summary>
    Takeover,
}

/// <summary>Holds the faults that wait for a moment at one of their nodes.</summary>
internal sealed class Triggers(World world)
{
    /// <summary>A fault whose moment does not come in this time is dropped.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    private readonly List<Command> _waiting = [];
    private int _scheduled;

    public bool IsAnyWaiting => _waiting.Count + _scheduled > 0;

    public static string NameOf(Moment moment) => $"{moment}".ToLowerInvariant();

    public static Situation SituationOf(Moment moment) =>
        new($"faults: a fault began at the moment '{NameOf(moment)}'");

    public void Add(Command fault)
    {
        _waiting.Add(fault);
        world.Loop.Schedule(WaitMax, () => _waiting.Remove(fault));
    }

    /// <summary>Begins the faults for a moment, after the seconds in their argument "after".
    /// </summary>
    public void Fire(Moment moment, Machine machine)
    {
        var due = _waiting.FindAll(fault =>
            fault.Text("on") == NameOf(moment) && fault.List("at").Contains(machine.Name));
        foreach (var fault in due)
        {
            _waiting.Remove(fault);
            _scheduled++;
            world.Ledger.Count(SituationOf(moment));
            world.Loop.Schedule(fault.Duration("after"), () => Begin(fault));
        }
    }

    private void Begin(Command fault)
    {
        _scheduled--;
        world.Trace.Add("story", $"begins {fault}");
        Fault.Get(fault.Name).Inject(world, fault);
    }
}
