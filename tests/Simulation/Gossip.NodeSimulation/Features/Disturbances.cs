namespace Gossip.NodeSimulation;

/// <summary>Tells when a feature that keeps nothing on disk must work without delay.</summary>
internal static class Disturbances
{
    private const FaultKinds Silence =
        FaultKinds.Partition | FaultKinds.Delay | FaultKinds.Pause | FaultKinds.Suspend;

    /// <summary>A new instance has met the others after this time.</summary>
    private static readonly TimeSpan IntroductionTime = TimeSpan.FromSeconds(2);

    /// <summary>Whether others may not have heard of an instance from its start until a time.
    /// </summary>
    public static bool MayHaveHidden(this Accidents accidents, Instance instance, TimeSpan until) =>
        accidents.Disturb(Silence, instance.CreatedAt, instance.CreatedAt + IntroductionTime)
        && accidents.Disturb(Silence, until, until);

    /// <summary>Whether an instance was cut off before it could meet the others.</summary>
    public static bool HaveIsolatedStart(this Accidents accidents, Instance instance) =>
        accidents.All.Any(accident => Silence.HasFlag(accident.Kind)
            && accident.Involves(instance.Machine) && !(accident.Until < instance.StartedAt)
            && accident.From <= instance.StartedAt + IntroductionTime);

    /// <summary>Whether such a fault, or its aftermath, overlaps with a period.</summary>
    public static bool Disturb(
        this Accidents accidents, FaultKinds kinds, TimeSpan from, TimeSpan until,
        Machine? at = null) =>
        accidents.All.Any(accident => (accident.Kind & kinds) != 0
            && (at is null || accident.Involves(at))
            && accident.From <= until
            && (accident.Until is not { } end || end + Accidents.Aftermath >= from));
}
