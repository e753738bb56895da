using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>Options for the start of a topic actor.</summary>
/// <param name="IsAnew">Whether to ignore its snapshot and begin with the first entry.</param>
/// <param name="Forgotten">
/// Number of entries that were already removed when the actor first began; null: it may begin with
/// the oldest entry left.
/// </param>
/// <param name="Skipped">
/// Position of an entry to skip for good, with an index if only that message of it is skipped. The
/// task completes when that is stored.
/// </param>
internal sealed record TopicActorBeginning(
    bool IsAnew = false, long? Forgotten = null,
    (long Position, int? Index, TaskCompletionSource Done)? Skipped = null)
{
    /// <summary>Why the snapshot is ignored; null if an operator discarded it.</summary>
    public string? Refusal { get; init; }

    /// <summary>With <see cref="IsAnew"/>, an older snapshot to begin with.</summary>
    public ActorSnapshot? From { get; init; }

    /// <summary>With <see cref="IsAnew"/>, what the ignored snapshot lacks.</summary>
    public ActorUnknownTypes? Unknown { get; init; }

    /// <summary>Whether an operator gave up the messages that were once skipped.</summary>
    public bool ForgetsSkipped { get; init; }

    /// <summary>Whether an operator chose to give up the actor's state.</summary>
    public bool DiscardsState => IsAnew && Forgotten is null;
}
