namespace Gossip.Actors.Protocol.Clocks;

/// <summary>A reading of a peer's wall clock.</summary>
/// <param name="Offset">The milliseconds by which it was ahead of this node's wall clock.</param>
/// <param name="Origin">
/// What it showed when this node's monotonic clock began. Unlike the offset, this stays true when
/// this node's wall clock is set.
/// </param>
/// <param name="At">When it was read, by this node's monotonic clock.</param>
internal readonly record struct ClockSample(long Offset, long Origin, TimeSpan At);

/// <summary>A cluster member, or the hub of this site, whose clock counts.</summary>
internal sealed record ClockWitness(Did Did, string? Name, ClockSample Sample, bool IsHub);
