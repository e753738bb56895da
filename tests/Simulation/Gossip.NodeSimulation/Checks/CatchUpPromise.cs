using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Tells when an instance must know what any seat has committed. Only a restore of the database
/// is an exception.
/// </summary>
internal sealed class CatchUpPromise(World world)
{
    /// <summary>The longest time for which a start waits for other nodes.</summary>
    public static readonly TimeSpan Timeout = new GossipOptions().Times.CatchUpTimeout;

    /// <summary>Other instances and the links to them delay no step by this much.</summary>
    public static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(2);

    /// <summary>Whether all members have seats, and their database has all of its commits.
    /// </summary>
    public bool Applies =>
        world.Story.HasOnlySeats && !world.Accidents.Include(FaultKinds.DatabaseRestore);

    /// <summary>Whether the faults of a period have left an instance itself working.</summary>
    public bool HasWorked(Instance instance, TimeSpan from, TimeSpan until) =>
        Applies && !(instance.ExitedAt <= until) && !world.Accidents.All.Any(
            accident => !FaultKinds.BetweenInstances.HasFlag(accident.Kind)
                && accident.Involves(instance.Machine)
                && accident.From <= until && !(accident.Until < from));
}
