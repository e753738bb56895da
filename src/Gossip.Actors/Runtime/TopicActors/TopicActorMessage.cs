using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Messages between a topic actor, its feed and its supervisor.</summary>
internal abstract record TopicActorMessage
{
    /// <summary>To the actor, first: its state at a position; null: without one.</summary>
    public sealed record Begin(ReadOnlyMemory<byte>? State, long Position) : TopicActorMessage
    {
        /// <summary>Whether the state is a snapshot of release 228347b.</summary>
        public bool IsFormer { get; init; }

        /// <summary>The <see cref="StateShape.Parts"/> that were saved with the state.</summary>
        public IReadOnlyDictionary<string, string> Shape { get; init; } =
            ImmutableDictionary<string, string>.Empty;
    }

    /// <summary>Answer to Begin; a refusal says why the state cannot be restored.</summary>
    public sealed record Begun(bool HasState, string? Refusal, bool NeedsWholePast)
        : TopicActorMessage;

    /// <summary>To the actor: the next entry, and the messages that are skipped.</summary>
    public sealed record Entry(DeliveredEntry Next, ImmutableHashSet<MessagePosition> Skipped)
        : TopicActorMessage;

    /// <summary>Answer to Entry, when all that the actor published is durable.</summary>
    public sealed record Taken(long Position) : TopicActorMessage;

    /// <summary>To the actor, in a replay: an event of its own.</summary>
    public sealed record Event(Payload Payload) : TopicActorMessage;

    /// <summary>To the actor: save the state after this entry.</summary>
    public sealed record Save(long Position, EntryId Id) : TopicActorMessage;

    /// <summary>Answer to Save; a refusal says why the state cannot be saved.</summary>
    public sealed record Saved(Save Asked, byte[]? State, string? Refusal = null)
        : TopicActorMessage
    {
        /// <inheritdoc cref="StateShape.Parts"/>
        public IReadOnlyDictionary<string, string> Shape { get; init; } =
            ImmutableDictionary<string, string>.Empty;
    }

    /// <summary>To the feed: store an event of the actor.</summary>
    public sealed record Persist(long Position, Payload Payload, TaskCompletionSource Done)
        : TopicActorMessage;

    /// <summary>
    /// To the actor and the supervisor: the actor has received all entries that existed at its
    /// start. Other messages wait for this.
    /// </summary>
    public sealed record CaughtUp : TopicActorMessage;

    /// <summary>To the supervisor: the snapshot cannot be used; begin without it.</summary>
    public sealed record Outdated(long Forgotten, string Reason) : TopicActorMessage;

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

/// <summary>
/// Exception of a topic actor's own code, with the position of the entry; null while the actor was
/// created or restored.
/// </summary>
internal sealed class TopicActorFault(long? position, Exception inner)
    : Exception(inner.Message, inner)
{
    public long? Position => position;

    /// <summary>Index of the message that failed; null if the entry failed as a whole.</summary>
    public int? Index { get; init; }

    /// <summary>Number of messages that a skip would leave out.</summary>
    public int? Messages { get; init; }
}

/// <summary>A topic actor can neither continue from its snapshot nor be replayed.</summary>
internal sealed class PastLostException(string reason)
    : Exception(
        $"{reason} To discard the state and start from the oldest remaining entry, resume with "
        + "--skip.");
