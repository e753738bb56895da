namespace Gossip.Actors;

/// <summary>The time that a stage of a node's start has taken.</summary>
/// <param name="Stage">The name of the stage. Later releases can have other stages.</param>
/// <param name="Duration">The time that it has taken.</param>
public sealed record StageDuration(string Stage, TimeSpan Duration);
