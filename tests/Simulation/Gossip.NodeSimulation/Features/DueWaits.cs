namespace Gossip.NodeSimulation;

/// <summary>The manual's waits before a node publishes a due message.</summary>
internal static class DueWaits
{
    /// <summary>For a comparison with members, and for absent ones before an own message.</summary>
    public static readonly TimeSpan Own = TimeSpan.FromSeconds(15);

    /// <summary>Before a node acts in the place of a member that is absent or stuck.</summary>
    public static readonly TimeSpan TakeOver = TimeSpan.FromMinutes(1);

    /// <summary>A wait can start again whenever a fault begins or ends.</summary>
    public static TimeSpan FindLastChange(this Accidents accidents) =>
        accidents.All.Max(accident => (TimeSpan?)(accident.Until ?? accident.From)) ?? default;
}
