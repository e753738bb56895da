using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.NodeSimulation;

/// <summary>Judges each taking and deletion of a seat by what has really happened.</summary>
internal sealed class SeatChecks(World world)
{
    private const FaultKinds Silence = FaultKinds.Pause | FaultKinds.Suspend
        | FaultKinds.DatabaseOutage | FaultKinds.DatabaseClock;

    private static readonly Situation Moved = new("seats: a machine ran in another seat");
    private static readonly Situation Evicted = new("seats: a running instance lost its seat");
    private static readonly Situation Deleted = new("seats: a vacant seat was deleted");

    private readonly Dictionary<Machine, SimulatedSeat> _lastSeats = [];
    private readonly Dictionary<Disk, Instance> _occupants = [];
    private readonly List<Instance> _seated = [];
    private readonly Dictionary<Instance, List<Accident>> _evictions = [];
    private int _machinesMax;

    /// <summary>When the newest seat got its first instance.</summary>
    public TimeSpan LastCreatedAt { get; private set; } = TimeSpan.MinValue;

    /// <summary>Whether no instance has run in a seat for some time.</summary>
    public bool IsVacant(Disk disk, TimeSpan time) => _occupants.TryGetValue(disk, out var last)
        && last.ExitedAt < world.Now - time;

    /// <summary>The seat of a machine without power looks held until its lease ends.</summary>
    public bool LooksVacant(Disk disk, TimeSpan time) =>
        IsVacant(disk, time + (_occupants[disk].HasLostPower ? SeatList.Lease : TimeSpan.Zero));

    /// <summary>Whether an instance has ever left or lost a seat, or only its lock.</summary>
    public bool WasVacated(Disk disk) => _seated.Exists(instance => instance.Store.Disk == disk
        && (!instance.IsServing || instance.HasLostSeat || world.Accidents.Include(
            FaultKinds.DatabaseCut | FaultKinds.DatabaseRestart, instance.Machine,
            instance.CreatedAt)));

    /// <summary>
    /// Whether some seat may have lacked its limits in a period, which stops all deletions. An
    /// instance that is killed before it has stored them counts for ten more minutes.
    /// </summary>
    /// <param name="since">The start of the period, which lasts until now.</param>
    /// <param name="storingTime">How long an instance needs for that after its start.</param>
    public bool MayHaveLackedLimits(TimeSpan since, TimeSpan storingTime) =>
        _occupants.Values.Any(instance =>
        {
            var storedAt = instance.StartedAt + storingTime ?? world.Now;
            var delays = world.Accidents.All.Where(accident => accident.From <= storedAt
                && FaultKinds.Hindrance.HasFlag(accident.Kind)
                && accident.Involves(instance.Machine));
            storedAt = delays.Select(delay => (delay.Until ?? world.Now) + storingTime)
                .Append(storedAt).Max();
            return instance.ExitedAt < storedAt
                ? instance.ExitedAt + TimeSpan.FromMinutes(10) > since
                : storedAt > since;
        });

    public void RecordTaking(Instance instance, SimulatedSeat seat, SeatUse use)
    {
        if (use != SeatUse.Run)
        {
            return;
        }

        world.Ledger.Count(Moved, _lastSeats.GetValueOrDefault(instance.Machine, seat) != seat);
        _lastSeats[instance.Machine] = seat;
        LastCreatedAt = _occupants.ContainsKey(seat.Disk) ? LastCreatedAt : world.Now;
        _occupants[seat.Disk] = instance;
        _seated.Add(instance);

        // An instance that ends while this one starts can still hold a seat when this one asks.
        var overlapping = _seated.Count(other => !(other.ExitedAt < instance.CreatedAt));
        _machinesMax = Math.Max(_machinesMax, Math.Max(world.Machines.Count, overlapping));

        // The seat of a machine without power looks held for a few seconds.
        var hasCause = world.Accidents.Include(Silence)
            || _seated.Exists(other => other.HasLostPower);
        if (world.Database!.Seats.Count > _machinesMax && !hasCause)
        {
            world.Ledger.Add(new("seats.too-many", $"{instance} has created seat {seat.Row.Id}."));
        }
    }

    /// <summary>For the other checks, the loss of a seat is an outage that ends with a kill.
    /// </summary>
    public void CheckEviction(Instance instance, bool hasSession)
    {
        if (hasSession)
        {
            world.Ledger.Add(new("seats.taken-with-session", $"{instance} was still connected."));
        }

        if (instance.Process.HasExited || instance.HasLostSeat)
        {
            return;
        }

        instance.HasLostSeat = true;
        world.Ledger.Count(Evicted);
        var (machine, since) = (instance.Machine, instance.CreatedAt);
        if (!world.Accidents.Include(FaultKinds.DatabaseOutage, machine, since))
        {
            world.Ledger.Add(new("seats.lost-without-cause", $"{instance} has lost its seat."));
        }

        _evictions[instance] =
        [
            world.Accidents.Begin(FaultKinds.DatabaseCut, [instance.Machine]),
            world.Accidents.Begin(FaultKinds.Kill, [instance.Machine]),
        ];
        instance.Process.Exited += () => EndEviction(instance);
    }

    /// <summary>A restore can give a seat back to an instance that has not noticed its loss.
    /// </summary>
    public void RecordRestore(SimulatedDatabase database)
    {
        var occupants = database.Seats.Select(seat => database.FindClient(seat.Row.Occupant));
        foreach (var instance in occupants.Select(client => client?.Instance).OfType<Instance>())
        {
            if (instance.IsServing)
            {
                instance.HasLostSeat = false;
                EndEviction(instance);
            }
        }
    }

    public void CheckDeletion(SimulatedSeat seat)
    {
        world.Ledger.Count(Deleted);
        if (world.Database!.Now - seat.UsedAt < TimeSpan.FromDays(1))
        {
            world.Ledger.Add(new("seats.deleted-early", $"Seat {seat.Row.Id} was used today."));
        }
    }

    private void EndEviction(Instance instance)
    {
        _evictions.Remove(instance, out var accidents);
        accidents?.ForEach(accident => accident.End());
    }
}
