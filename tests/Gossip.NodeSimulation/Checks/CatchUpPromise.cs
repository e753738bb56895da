using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Tells when an instance must know what any seat has committed. Only a restore of the database
/// and a seat that stays locked are exceptions.
/// </summary>
internal sealed class CatchUpPromise(World world)
{
    /// <summary>After this time, all but the steps that cannot be undone go on without a seat.
    /// </summary>
    public static readonly TimeSpan Timeout = new GossipOptions().Times.CatchUpTimeout;

    /// <summary>Other instances and the links to them delay no step by this much.</summary>
    public static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(2);

    /// <summary>An instance asks a seat that has failed again within this time.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(1);

    private readonly List<(SimulatedSeat Seat, TimeSpan Since)> _locks = [];
    private readonly HashSet<Disk> _everLocked = [];

    /// <summary>Whether all members have seats, and their database has all of its commits.
    /// </summary>
    public bool Applies =>
        world.Story.HasOnlySeats && !world.Accidents.Include(FaultKinds.DatabaseRestore);

    /// <summary>Whether a call that has run in a period, by default until now, must catch up.
    /// </summary>
    public bool Covers(TimeSpan from, TimeSpan? until = null)
    {
        var locks = world.Accidents.All.Where(one => one.Kind == FaultKinds.SeatLock).ToList();
        return Applies && !locks.Exists(one => !(one.From > until)
            && (one.Until ?? world.Now) + RetryTime is var end
            && end >= from && end - locks[0].From >= Timeout);
    }

    /// <summary>Whether the faults of a period have left an instance itself working.</summary>
    public bool HasWorked(Instance instance, TimeSpan from, TimeSpan until) =>
        Applies && !(instance.ExitedAt <= until) && !world.Accidents.All.Any(
            accident => !FaultKinds.BetweenInstances.HasFlag(accident.Kind)
                && accident.Involves(instance.Machine)
                && accident.From <= until && !(accident.Until < from));

    /// <summary>Whether one seat has been locked from before a time until now.</summary>
    public bool IsLockedSince(TimeSpan time) =>
        Applies && _locks.Exists(held => held.Since < time && !held.Seat.IsDeleted);

    /// <summary>An instance that cannot read its own tables need not become ready.</summary>
    public bool WasSeatLocked(Instance instance) => _everLocked.Contains(instance.Store.Disk);

    /// <summary>Returns what ends the lock. A seat without own tables cannot be locked.</summary>
    public Action Lock(SimulatedSeat? seat)
    {
        if (seat is not { Row.Format: > 0 } || world.Story.HasOneStore)
        {
            return () => { };
        }

        var held = (seat, world.Now);
        _locks.Add(held);
        _everLocked.Add(seat.Disk);
        seat.Locks++;
        return () =>
        {
            _locks.Remove(held);
            seat.Locks--;
        };
    }
}
