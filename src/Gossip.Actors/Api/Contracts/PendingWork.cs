namespace Gossip.Actors.Api.Contracts;

/// <summary>Something that keeps a node from being idle.</summary>
/// <param name="Topic">The topic that will get messages from it; null if it can be any.</param>
/// <param name="Description">Whole sentences, for the message of a timeout.</param>
internal sealed record PendingWork(TopicName? Topic, string Description);
