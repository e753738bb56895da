namespace Gossip.Actors.Protocol;

/// <summary>Says in which topic a delayed message waits, under which id, and until when.</summary>
internal sealed record ScheduleReceipt(TopicId Topic, string MessageId, DateTimeOffset DueAt);
