namespace Gossip.Host.Contracts;

/// <summary>Whether two nodes have the same events of an entity, and the same state.</summary>
internal sealed record EntityDiffShape(bool SameEvents, bool SameState, string Verdict);
