namespace Gossip.NodeSimulation;

/// <summary>Tells when a feature that keeps nothing on disk must work without delay.</summary>
internal static class Disturbances
{
    /// <summary>Whether such a fault, or its aftermath, overlaps with a period.</summary>
    public static bool Disturb(
        this Accidents accidents, FaultKinds kinds, TimeSpan from, TimeSpan until,
        Machine? at = null) =>
        accidents.All.Any(accident => (accident.Kind & kinds) != 0
            && (at is null || accident.Involves(at))
            && accident.From <= until
            && (accident.Until is not { } end || end + Accidents.Aftermath >= from));
}
