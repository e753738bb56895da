namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>Buckets that have made no progress for too long, all for the same cause.</summary>
internal sealed record GroupStall(StallCause Cause, ulong Buckets)
{
    /// <summary>Holds a type and a key of 100 characters each, in any script.</summary>
    public const int LabelBytesMax = 1024;

    /// <summary>The oldest message at which one of them waits, if the cause is a message.</summary>
    public MessageReference? Message { get; init; }

    /// <summary>The words after that message's id, which name its type and key; or empty.
    /// </summary>
    public string Label { get; init; } = "";

    /// <summary>Whether an attempt at that message has failed, so that it can be given up.
    /// </summary>
    public bool IsFailing { get; init; }

    /// <summary>Whether buckets without a worker are pinned to names.</summary>
    public bool IsPinned { get; init; }
}

/// <summary>Why a bucket makes no progress. The numbers are those on the wire.</summary>
internal enum StallCause
{
    /// <summary>A handler or a client has its messages, and settles none.</summary>
    Held,

    /// <summary>One of its messages keeps failing, or being released.</summary>
    Retried,

    /// <summary>One of its messages keeps ending the process that runs it.</summary>
    EndsProcess,

    /// <summary>Its first message is left for a worker with other types or filters.</summary>
    WorkersDiffer,

    /// <summary>Too many messages wait to set another one aside, so all its keys wait.</summary>
    TooManyWaiting,

    /// <summary>A read, or the write of a record or a dead letter, does not succeed.</summary>
    Store,

    /// <summary>It has messages, but nothing asks for them.</summary>
    NotFetched,

    /// <summary>It waits while a suspect has its turn to run alone.</summary>
    SuspectRunning,

    /// <summary>It has unhandled messages that this node cannot read, but a member can.</summary>
    MessagesMissing,

    /// <summary>The node is not current, and no worker in a better condition can take it.</summary>
    NodeUnfit,

    /// <summary>No worker has started on it.</summary>
    Unassigned,
}
