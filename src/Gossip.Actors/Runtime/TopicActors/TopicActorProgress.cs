using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Progress of one topic actor. Written by its feed while that runs, otherwise by its supervisor;
/// read from any thread.
/// </summary>
internal sealed class TopicActorProgress(
    TopicActorRegistration registration, TopicId topic, string persistenceId)
{
    private long _position;

    public TopicActorRegistration Registration => registration;

    public TopicId Topic => topic;

    /// <summary>Its supervisor, once that runs.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>
    /// Id of the actor's data in Akka.Persistence. It differs for each store of a topic, because
    /// another store has another order of delivery.
    /// </summary>
    public string PersistenceId => persistenceId;

    /// <summary>The last position that the actor has handled.</summary>
    public long Position
    {
        get => Interlocked.Read(ref _position);
        set => Interlocked.Exchange(ref _position, value);
    }

    /// <summary>Positions that a person chose to skip.</summary>
    public volatile ImmutableSortedSet<long> Skipped = [];

    /// <summary>Single messages that a person chose to skip, of entries with several.</summary>
    public volatile ImmutableHashSet<MessagePosition> SkippedMessages = [];

    public volatile Condition Now = new(TopicActorState.Restarting, 0, null, null);

    /// <summary>Whether this entry, or with an index this message, is skipped.</summary>
    public bool Skips(long position, int? index) => index is { } message
        ? SkippedMessages.Contains(new(position, message))
        : Skipped.Contains(position);

    public TopicActorStatus Status(DeliveryWatermarks watermarks)
    {
        var now = Now;
        var (state, failures, failedAt, error) = now;
        var isParked = state == TopicActorState.Parked;
        var position = Position;
        var isPast = position >= failedAt;
        return new(
            registration.Topic, registration.Name, state, position,
            watermarks.CountBetween(topic, position, watermarks.Of(topic)), isPast ? 0 : failures,
            isParked ? failedAt : null, isPast ? null : error, [.. Skipped])
        {
            ParkedAtIndex = isParked ? now.FailedIndex : null,
            MessagesToSkip = isParked ? now.MessagesToSkip : null,
            SkippedMessages = [.. SkippedMessages.OrderBy(m => (m.Position, m.Index))],
        };
    }

    /// <param name="State">What the actor does.</param>
    /// <param name="Failures">Failures in a row at the same position.</param>
    /// <param name="FailedAt">Position of the entry that failed; null: no entry.</param>
    /// <param name="Error">Error message, for people.</param>
    public sealed record Condition(
        TopicActorState State, int Failures, long? FailedAt, string? Error)
    {
        /// <inheritdoc cref="TopicActorFault.Index"/>
        public int? FailedIndex { get; init; }

        /// <inheritdoc cref="TopicActorFault.Messages"/>
        public int? MessagesToSkip { get; init; }
    }
}
