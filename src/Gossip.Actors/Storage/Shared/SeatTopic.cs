namespace Gossip.Actors.Storage.Shared;

/// <summary>A durable public topic of a seat.</summary>
/// <param name="Name">The name of the topic.</param>
/// <param name="Latest">The stored options of a latest-value topic; null for any other.</param>
internal readonly record struct SeatTopic(TopicName Name, string? Latest);
