namespace Gossip.Crash;

/// <summary>The probes that the guide to hosting recommends.</summary>
internal enum SeatProbe
{
    /// <summary>It runs no health check.</summary>
    Liveness,

    /// <summary>It runs all health checks.</summary>
    Readiness,
}
