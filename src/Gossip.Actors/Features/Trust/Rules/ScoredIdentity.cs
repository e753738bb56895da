namespace Gossip.Actors.Trust;

/// <summary>Identity with its score.</summary>
public sealed record ScoredIdentity(Did Subject, Score Score);
