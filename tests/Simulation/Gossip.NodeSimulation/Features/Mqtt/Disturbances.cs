namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Tells when the listeners need not behave like one broker.</summary>
internal static class Disturbances
{
    /// <summary>The time in which a write reaches all nodes if nothing fails.</summary>
    public static readonly TimeSpan Replication = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Whether a fault may have kept nodes apart at a time, or between two times. A wrong clock
    /// does not. After the loss of a disk, a topic can be blocked until an operator acts.
    /// </summary>
    public static bool WasDisturbed(this World world, TimeSpan from, TimeSpan? until = null) =>
        world.Accidents.All.Any(accident => accident.Kind != FaultKinds.Clock
            && accident.From <= (until ?? from) + Replication
            && (FaultKinds.DiskLoss.HasFlag(accident.Kind)
                || (accident.Until ?? world.Now) + Accidents.Aftermath >= from));
}
