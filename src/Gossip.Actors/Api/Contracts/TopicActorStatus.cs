using System.Collections.Immutable;

namespace Gossip.Actors;

/// <summary>What a topic actor is doing.</summary>
public enum TopicActorState
{
    /// <summary>Gets entries as they arrive.</summary>
    Running,

    /// <summary>Starts, or restarts shortly after a failure.</summary>
    Restarting,

    /// <summary>
    /// Failed repeatedly on one entry, or misses entries. It must be resumed unless it has a
    /// <see cref="TopicActorStatus.NextRetry"/>.
    /// </summary>
    Parked,
}

/// <summary>
/// State of a topic actor. <paramref name="Lag"/> counts positions that it has not received yet;
/// <paramref name="Failures"/> the failures in a row on the next entry.
/// </summary>
public sealed record TopicActorStatus(
    TopicName Topic,
    string Name,
    TopicActorState State,
    long Position,
    long Lag,
    int Failures,
    long? ParkedAt,
    string? LastError,
    ImmutableArray<long> Skipped)
{
    /// <summary>
    /// The lag in messages and as an age. Only <c>GossipNode.ActorsAsync</c> reads it from the
    /// store. It is null otherwise, and if the store could not count it.
    /// </summary>
    public Backlog? Backlog { get; init; }

    /// <summary>
    /// The index of the message that failed, if a <see cref="TopicActor{T}"/> is parked at an entry
    /// with several messages. Only this message is then skipped. Otherwise null.
    /// </summary>
    public int? ParkedAtIndex { get; init; }

    /// <summary>
    /// The number of messages that are left out if the actor is resumed with a skip; null unless it
    /// is parked at an entry. It is 0 if a skip keeps the state and gives up only messages that are
    /// no longer stored.
    /// </summary>
    public int? MessagesToSkip { get; init; }

    /// <summary>
    /// The messages that are skipped while the rest of their entry is handled.
    /// <see cref="Skipped"/> lists the entries that are skipped as a whole.
    /// </summary>
    public ImmutableArray<MessagePosition> SkippedMessages { get; init; } = [];

    /// <summary>The automatic retries that have failed since the actor was parked.</summary>
    public int Retries { get; init; }

    /// <summary>When the parked actor tries again; null if it waits to be resumed.</summary>
    public DateTimeOffset? NextRetry { get; init; }
}

/// <summary>A message in this node's order of delivery.</summary>
/// <param name="Position">The position of its entry.</param>
/// <param name="Index">Its index among the payloads of that entry, from 0.</param>
public readonly record struct MessagePosition(long Position, int Index);
