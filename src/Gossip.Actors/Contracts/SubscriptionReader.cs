namespace Gossip.Actors;

/// <summary>Reader of a named subscription, and when it began.</summary>
public sealed record SubscriptionReader(string Name, DateTimeOffset Since);
