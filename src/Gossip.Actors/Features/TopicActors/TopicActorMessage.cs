using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Features.TopicActors.State;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Messages between a topic actor, its feed and its supervisor. They end together, so some of these
/// arrive too late, which is nothing for the application's log of dead letters.
/// </summary>
internal abstract record TopicActorMessage : IDeadLetterSuppression
{
    /// <summary>To the feed, first: the actor that it feeds.</summary>
    public sealed record Start(IActorRef Actor) : TopicActorMessage;

    /// <summary>To the actor, first: its state after an entry; null: without one.</summary>
    public sealed record Begin(SavedState? State, long Position, EntryId Id) : TopicActorMessage
    {
        /// <summary>In place of the state, a snapshot of release 228347b.</summary>
        public ReadOnlyMemory<byte>? Former { get; init; }
    }

    /// <summary>Answer to Begin; a refusal says why the state cannot be restored.</summary>
    public sealed record Begun(bool HasState, string? Refusal, bool NeedsWholePast)
        : TopicActorMessage
    {
        /// <inheritdoc cref="TopicActor.SavesCheaply"/>
        public bool SavesCheaply { get; init; }

        /// <inheritdoc cref="TopicActor.HidesCopies"/>
        public bool HidesCopies { get; init; }

        /// <summary>The message types that the actor can read.</summary>
        public IReadOnlySet<string> Types { get; init; } = ImmutableHashSet<string>.Empty;
    }

    /// <summary>To the actor: the next entry, and the messages that are skipped.</summary>
    public sealed record Entry(DeliveredEntry Next, ImmutableHashSet<MessagePosition> Skipped)
        : TopicActorMessage
    {
        /// <summary>The types whose messages an earlier version skipped in this entry.</summary>
        public IReadOnlyList<string> Late { get; init; } = [];
    }

    /// <summary>Answer to Entry, when all that the actor published is durable.</summary>
    /// <param name="Position">The position of the entry.</param>
    /// <param name="Unknown">The types of the messages that the actor did not know.</param>
    public sealed record Taken(long Position, string[] Unknown) : TopicActorMessage;

    /// <summary>To the actor, in a replay: an event of its own.</summary>
    public sealed record Event(Payload Payload) : TopicActorMessage;

    /// <summary>To the actor: save the state after this entry.</summary>
    public sealed record Save(long Position, EntryId Id) : TopicActorMessage
    {
        /// <summary>Whether the state is only kept in memory.</summary>
        public bool IsCheckpoint { get; init; }
    }

    /// <summary>Answer to Save; a refusal says why the state cannot be saved.</summary>
    public sealed record Saved(Save Asked, SavedState? State, string? Refusal = null)
        : TopicActorMessage;

    /// <summary>To the feed: store an event of the actor.</summary>
    public sealed record Persist(long Position, Payload Payload, TaskCompletionSource Done)
        : TopicActorMessage;

    /// <summary>To the feed: a read or a write has failed.</summary>
    public sealed record Failed(Exception Cause) : TopicActorMessage
    {
        public static object Of(Exception cause) =>
            new Failed(cause is AggregateException { InnerException: { } inner } ? inner : cause);
    }

    /// <summary>
    /// To the actor and the supervisor: the actor has received all entries that existed at its
    /// start. Other messages wait for this.
    /// </summary>
    public sealed record CaughtUp : TopicActorMessage;

    /// <summary>To the supervisor: the snapshot cannot be used; begin again like this.</summary>
    public sealed record Outdated(TopicActorBeginning Beginning) : TopicActorMessage;

    /// <summary>To the supervisor: the database is still starting.</summary>
    public sealed record SlowStart : TopicActorMessage;

    /// <summary>To the supervisor: retry the entry, or skip it.</summary>
    public sealed record Resume(bool Skip, TaskCompletionSource Done) : TopicActorMessage;

    /// <summary>
    /// To the supervisor and the feed: save the state; the task completes when no newer one is left
    /// to save.
    /// </summary>
    public sealed record SaveNow(TaskCompletionSource Done) : TopicActorMessage;

    /// <summary>To the supervisor: save, and end.</summary>
    public sealed record Stop : TopicActorMessage;
}
