namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>A recurring message, as operators see it.</summary>
/// <param name="Topic">The topic that gets its messages.</param>
/// <param name="Record">What the instances have stored.</param>
/// <param name="IsDeclaredHere">Whether this node declares a message with its name.</param>
/// <param name="IsOverdue">Whether its next occurrence should have been published.</param>
internal sealed record RecurrenceStatus(
    TopicName Topic, RecurrenceRecord Record, bool IsDeclaredHere, bool IsOverdue);
