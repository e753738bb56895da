namespace Gossip.NodeSimulation;

/// <summary>Tells when a feature that keeps nothing on disk must work without delay.</summary>
internal static class Disturbances
{
    /// <summary>After a fault, nodes need time to notice dead connections and to redial.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(40);

    /// <summary>Whether such a fault, or its aftermath, overlaps with a period.</summary>
    public static bool Disturb(
        this Accidents accidents, FaultKinds kinds, TimeSpan from, TimeSpan until,
        Machine? at = null) =>
        accidents.All.Any(accident => (accident.Kind & kinds) != 0
            && (at is null || accident.Machines.Contains(at))
            && accident.From <= until
            && (accident.Until is not { } end || end + Aftermath >= from));
}
