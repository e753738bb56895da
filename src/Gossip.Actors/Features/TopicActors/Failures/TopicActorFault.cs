using Akka.Actor;

namespace Gossip.Actors.Features.TopicActors.Failures;

/// <summary>
/// A failure that would repeat after a restart of the topic actor, with the position of the entry;
/// null while the actor was created or restored.
/// </summary>
internal sealed class TopicActorFault(long? position, Exception inner)
    : Exception(inner.Message, inner)
{
    public long? Position => position;

    /// <summary>The entry that failed.</summary>
    public DeliveredEntry? Entry { get; init; }

    /// <summary>Index of the message that failed; null if the entry failed as a whole.</summary>
    public int? Index { get; init; }

    /// <summary>Number of messages that a skip would leave out.</summary>
    public int? Messages { get; init; }

    /// <summary>Whether the actor had handled the message successfully before.</summary>
    public bool WasReplaying { get; init; }

    /// <summary>Whether the node must not try again by itself.</summary>
    public bool IsPermanent => InnerException
        is PastLostException or SkippedMessagesLostException or ProcessEndedException;

    /// <summary>Returns null for an exception that need not repeat after a restart.</summary>
    public static TopicActorFault? Of(Exception? thrown) => thrown switch
    {
        // Akka wraps twice what a constructor throws.
        ActorInitializationException { InnerException: { } made } =>
            new(null, made is TypeLoadException { InnerException: { } inner } ? inner : made),
        TopicActorFault known => known,
        PastLostException => new(null, thrown),
        SkippedMessagesLostException => new(null, thrown) { Messages = 0 },
        _ => null,
    };
}

/// <summary>An actor knows a type now whose messages it skipped, and cannot get them.</summary>
internal sealed class SkippedMessagesLostException(string reason)
    : Exception(
        $"The actor needs a replay because {reason}, but retention has removed entries that the "
        + "replay needs. To keep the state and continue without these messages, resume with "
        + "--skip.");

/// <summary>The process has repeatedly ended while an actor handled one entry.</summary>
internal sealed class ProcessEndedException(long times)
    : Exception(
        $"The process ended {times} times while the actor handled this entry, for example by a "
        + "stack overflow or a lack of memory. Deploy a fix, or resume the actor.");
