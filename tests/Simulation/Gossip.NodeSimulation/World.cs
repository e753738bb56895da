using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>Everything that exists during one run of a story.</summary>
internal sealed class World : IDisposable
{
    private readonly string _directory;
    private readonly List<SimulatedProcess> _processes = [];
    private readonly Dice _balancer;

    public World(Story story, string directory)
    {
        (Story, _directory) = (story, directory);
        _balancer = new(story.Seed, "balancer");
        Directory.CreateDirectory(directory);
        PrivateFile.Write(MemberSecretFile, Convert.ToBase64String(new byte[32]), replaces: true);
        Trace = new(Loop);
        Accidents = new(Loop);
        Ledger = new(Trace, Accidents);
        Network = new(Loop, Trace, story.Seed);
        Copies = new(this);
        Clocks = new(this);
        Health = new(this);
        Hygiene = new(this);
        Seats = new(this);
        Stores = new(this);
        CatchUps = new(this);
        Separations = new(this);
        Triggers = new(this);
        Database = story.HasSeats ? new(this, "", new byte[32]) : null;
        Machines = [.. story.Nodes.Select(name => new Machine(this, name))];
        Clients = CreateProcess(new("clients", new(PathOf("clients"))), "clients");
        Network.Attach(Clients.Hardware);
        Features = [.. story.Features.Select(settings => Feature.Create(this, settings))];
    }

    public Story Story { get; }

    public EventLoop Loop { get; } = new();

    /// <inheritdoc cref="EventLoop.Now"/>
    public TimeSpan Now => Loop.Now;

    public Trace Trace { get; }

    public Ledger Ledger { get; }

    public Accidents Accidents { get; }

    public StoredCopies Copies { get; }

    public WrongClocks Clocks { get; }

    public HealthWatch Health { get; }

    public Hygiene Hygiene { get; }

    public SeatChecks Seats { get; }

    public StoreChecks Stores { get; }

    public CatchUpPromise CatchUps { get; }

    public Separations Separations { get; }

    public Triggers Triggers { get; }

    public Network Network { get; }

    /// <summary>Null unless the members run in seats.</summary>
    public SimulatedDatabase? Database { get; }

    /// <summary>All places that can have a store.</summary>
    public IEnumerable<Disk> Disks =>
        Machines.Where(machine => machine.Database is null).Select(machine => machine.Disk)
            .Concat(Database?.Seats.Select(seat => seat.Disk) ?? []);

    /// <summary>Whether the final shutdown has begun.</summary>
    public bool IsFinished { get; set; }

    /// <summary>The machines of the story, followed by those that faults have added.</summary>
    public List<Machine> Machines { get; }

    /// <summary>The machines of a second service, which has its own database.</summary>
    public List<Machine> Neighbors { get; } = [];

    /// <summary>The machines that must be healthy in the end.</summary>
    public List<Machine> AllMachines => [.. Machines, .. Neighbors];

    /// <summary>The process of devices and other clients. No fault affects it or its routes.
    /// </summary>
    public SimulatedProcess Clients { get; }

    public IReadOnlyList<Feature> Features { get; }

    public string MemberSecretFile => PathOf("member.secret");

    /// <summary>Returns a path that is deleted after the run.</summary>
    public string PathOf(string name) => $"{_directory}/{name}";

    public Machine GetMachine(string name) => Machines.Find(machine => machine.Name == name)
        ?? throw new FormatException($"The story has no node '{name}'.");

    /// <summary>Chooses the machine that gets the load for a name: itself or a clone.</summary>
    public Machine Balance(string name)
    {
        var original = GetMachine(name);
        return _balancer.Pick<Machine>(Machines.FindAll(machine => machine.Original == original));
    }

    public IEnumerable<Feature> FeaturesOf(Machine machine) =>
        Features.Where(feature => feature.RunsOn(machine));

    public SimulatedProcess CreateProcess(Hardware hardware, string name)
    {
        var process = new SimulatedProcess(Loop, hardware, Story.Seed, name)
        {
            OnCrash = e => Ledger.Add(new("node.crashed", $"{hardware.Name} crashed: {e}")),
            OnEnqueued = Trace.HasDetails
                ? work => Trace.Add(hardware.Name, $"queues {ThreadHooks.Describe(work)}")
                : null,
        };
        _processes.Add(process);
        return process;
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Kill());
        Directory.Delete(_directory, recursive: true);
    }
}
