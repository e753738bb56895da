using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.NodeSimulation;

/// <summary>
/// The server of the shared database. It keeps the list of seats in memory, and the tables in
/// SQLite. Like PostgreSQL, it has none of the rules for seats.
/// </summary>
/// <param name="world">The world.</param>
/// <param name="prefix">Distinguishes its folders from those of other databases.</param>
/// <param name="secret">The member secret that it stores.</param>
internal sealed class SimulatedDatabase(World world, string prefix, byte[] secret)
{
    /// <summary>The server notices a vanished client through TCP keep-alives.</summary>
    public static readonly TimeSpan KeepAliveTime = TimeSpan.FromSeconds(20);

    private readonly List<SimulatedRegistry> _clients = [];
    private readonly Dictionary<string, int> _cuts = [];
    private readonly List<Machine> _deaf = [];
    private TimeSpan _startedAt = -TimeSpan.FromHours(1);
    private int _stops;
    private long _lastSeat;

    public byte[] Secret => secret;

    /// <summary>Null unless it is the database of the story's own application.</summary>
    public SeatChecks? Checks => world.Database == this ? world.Seats : null;

    public List<SimulatedSeat> Seats { get; } = [];

    public SimulatedOneStore OneStore => field ??=
        new(new(world.PathOf($"{prefix}store")), () => Starts)
        {
            ReadTime = () => (EventLoop.Origin + Now).ToUnixTimeMilliseconds(),
        };

    /// <summary>The machines whose connections to those tables keep breaking.</summary>
    public List<Machine> Unsteady { get; } = [];

    /// <summary>What the application has met outside this database.</summary>
    public SortedSet<string> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>The server's wall clock.</summary>
    public TimeSpan Now => world.Now + ClockError;

    public TimeSpan ClockError { get; set; }

    /// <summary>Tells one run of the server from another.</summary>
    public int Starts { get; private set; }

    public ISeatRegistry Connect(Instance instance, SeatUser user)
    {
        _clients.Add(new(world, this, instance, user));
        return _clients[^1];
    }

    /// <summary>Waits for as long as a statement or its answer takes.</summary>
    public static Task TravelAsync(Instance instance, Dice dice) =>
        Task.Delay(dice.Seconds(0.001, 0.003).Seconds(), instance.Process.Clock);

    public bool IsReachableFrom(Hardware hardware) =>
        _stops == 0 && _cuts.GetValueOrDefault(hardware.Location) == 0;

    public void ThrowIfUnreachableFrom(Instance instance)
    {
        if (!IsReachableFrom(instance.Machine.Hardware))
        {
            throw new StoreException(StoreFault.Io, "The database cannot be reached.");
        }
    }

    public void Notify(IEnumerable<AddressedPacket> packets)
    {
        foreach (var (instance, bytes) in packets)
        {
            FindClient(instance)?.Channel?.Deliver(bytes);
        }
    }

    /// <summary>Breaks a machine's listening connection, and returns what allows a new one.
    /// </summary>
    public Action BreakListener(Machine machine, bool isSilent)
    {
        _deaf.Add(machine);
        _clients.FindAll(client => client.Instance.Machine == machine)
            .ForEach(client => client.Channel?.Break(isSilent));
        return () => _deaf.Remove(machine);
    }

    public bool MayListen(Machine machine) => !_deaf.Contains(machine);

    /// <summary>Breaks the connections from a location, whose locks last for a while.</summary>
    public void Cut(string location, TimeSpan lockTime)
    {
        _cuts[location] = _cuts.GetValueOrDefault(location) + 1;
        _clients.FindAll(client => client.Instance.Machine.Hardware.Location == location)
            .ForEach(client => client.Disconnect(lockTime));
    }

    public void Heal(string location) => _cuts[location]--;

    public void Stop()
    {
        _stops++;
        _clients.ForEach(client => client.Disconnect(TimeSpan.Zero));
    }

    public void Start()
    {
        _stops--;
        Starts++;
        _startedAt = Now;
    }

    public SimulatedRegistry? FindClient(long instance) =>
        _clients.Find(client => client.User.Instance == instance);

    public SimulatedSeat? FindSeat(long id) => Seats.Find(seat => seat.Row.Id == id);

    public SimulatedSeat AddSeat(Did did, string application, string key)
    {
        var id = ++_lastSeat;
        Seats.Add(new(CreateDisk(id), key)
        {
            Row = new(id, did, application) { Format = Seat.OneStoreFormat },
        });
        return Seats[^1];
    }

    public SeatList List() => new([.. Seats.Select(Show)], Now - _startedAt, Seat.OneStoreFormat)
    {
        ServerTime = (EventLoop.Origin + Now).ToUnixTimeMilliseconds(),
    };

    /// <summary>Takes an image, and returns what restores it while the server is stopped.
    /// </summary>
    public Action CreateImage()
    {
        var (seats, notes) = (Seats.ToList(), Notes.ToList());
        var restores = seats.ConvertAll(seat => seat.CreateImage());
        var tables = OneStore.Disk.CreateImage();
        return () =>
        {
            OneStore.Disk.Load(tables);
            Seats.Except(seats).ToList().ForEach(seat => seat.Delete());
            Seats.Clear();
            Seats.AddRange(seats);
            restores.ForEach(restore => restore());
            Notes.Clear();
            Notes.UnionWith(notes);
        };
    }

    /// <summary>Returns another server, to which a dump of this one has been restored.</summary>
    public SimulatedDatabase CreateCopy(string copyPrefix)
    {
        var copy = new SimulatedDatabase(world, copyPrefix, secret)
        {
            ClockError = ClockError,
            Starts = Starts + 1,
            _lastSeat = _lastSeat,
        };
        copy.Seats.AddRange(Seats.Select(seat => seat.CopyTo(copy.CreateDisk(seat.Row.Id))));
        copy.OneStore.Disk.Load(OneStore.Disk.CreateImage());
        copy.Notes.UnionWith(Notes);
        return copy;
    }

    private Disk CreateDisk(long seat) =>
        new(world.PathOf($"{prefix}seat{seat}")) { Tables = OneStore.Disk };

    private Seat Show(SimulatedSeat seat) => seat.Row with
    {
        IsLocked = FindClient(seat.Row.Claim.Instance)?.HasLock == true,
        SinceRenewal = Now - seat.RenewedAt,
        SinceUse = Now - seat.UsedAt,
    };
}
