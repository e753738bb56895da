namespace Gossip.NodeSimulation;

/// <summary>How an instance ends.</summary>
internal enum Ending
{
    Stop,
    Kill,

    /// <summary>A kill after a commit, before most of its consequences.</summary>
    KillAfterWrite,

    /// <summary>A kill that peers are not told of, and that loses unflushed writes.</summary>
    PowerLoss,
}

/// <summary>
/// A machine with a supervisor, which keeps the application running unless a fault holds it down.
/// </summary>
internal sealed class Machine
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    private readonly World _world;
    private readonly Queue<Action> _whenDown = [];
    private int _holds;

    public Machine(World world, string name, Machine? original = null)
    {
        _world = world;
        Original = original ?? this;
        Hardware = new(name, new(world.PathOf(name))) { Location = original?.Name ?? name };
        Host = world.Network.Attach(Hardware);
    }

    public string Name => Hardware.Name;

    /// <summary>The machine beside which a fault has added this one, or else itself.</summary>
    public Machine Original { get; }

    public bool IsSite => _world.Story.Sites.Contains(Original.Name);

    /// <summary>Is set if the machine runs another service, or on a copy of a database.</summary>
    public SimulatedDatabase? OtherDatabase { get; init; }

    /// <summary>Whether it runs the node of <see cref="StrangerFeature"/>.</summary>
    public bool IsStranger { get; init; }

    /// <summary>Whether it is out of the reach of the story's faults and of most features.
    /// </summary>
    public bool IsNeighbor => OtherDatabase is not null || IsStranger;

    /// <summary>Null unless it runs in a seat.</summary>
    public SimulatedDatabase? Database => IsStranger || _world.Story.KeepsDisk(Original.Name)
        ? null
        : OtherDatabase ?? _world.Database;

    public Hardware Hardware { get; }

    public Disk Disk => Hardware.Disk;

    /// <summary>The IP address.</summary>
    public string Host { get; }

    public string PeerAddress => $"{Host}:7700";

    public int Starts { get; private set; }

    /// <summary>The application, also while it starts or stops; null while it is down.</summary>
    public Instance? Instance { get; private set; }

    /// <summary>The application if it has started and was not told to stop. It may be paused.
    /// </summary>
    public Instance? Serving => Instance is { IsServing: true } ? Instance : null;

    public override string ToString() => Name;

    public void StartUnlessHeld()
    {
        if (_holds > 0 || Instance is not null)
        {
            return;
        }

        Hardware.HasPower = true;
        Instance = new(_world, this, ++Starts);
        Instance.Process.Exited += OnExited;
        _world.Clocks.RecordStart(Instance);
    }

    /// <summary>Ends the application, and keeps it down until <see cref="Release"/>.</summary>
    public void HoldDown(Ending ending, Action whenDown)
    {
        _holds++;
        if (ending == Ending.PowerLoss)
        {
            Hardware.HasPower = false;
            Hardware.Reboots++;
        }

        if (Instance is null)
        {
            LoseUnflushedWritesIfOff();
            whenDown();
            return;
        }

        _whenDown.Enqueue(whenDown);
        Instance.End(ending);
    }

    public void Release()
    {
        _holds--;
        _world.Loop.Schedule(TimeSpan.Zero, StartUnlessHeld);
    }

    private void LoseUnflushedWritesIfOff()
    {
        if (!Hardware.HasPower)
        {
            Disk.Cache.LosePower(new(_world.Story.Seed, $"{Name} power {Hardware.Reboots}"));
        }
    }

    private void OnExited()
    {
        Instance = null;
        LoseUnflushedWritesIfOff();
        _world.Trace.Add(Name, "is down");
        _world.Loop.Schedule(RestartDelay, StartUnlessHeld);
        while (_whenDown.TryDequeue(out var action))
        {
            action();
        }
    }
}
