namespace Gossip.Actors.Protocol.Deletion;

/// <summary>Keeps the entries that somebody still needs from some of a topic's limits.</summary>
/// <param name="Holder">Null for a hold that is neither reported nor refuses publishes.</param>
/// <param name="Against">The reasons for which it keeps entries from being deleted.</param>
internal sealed record Hold(Holder? Holder, DeletionCause Against = DeletionCause.General)
{
    /// <summary>Returns the first slot that is held of a log; null if none is.</summary>
    public Func<LogId, long?> FirstOf { get; init; } = static _ => 1;

    /// <summary>No entry up to this position is held.</summary>
    public long After { get; init; }

    /// <summary>Whether publishes are refused while its entries fill a quota.</summary>
    public bool RefusesPublishes { get; init; } = Holder is not null;

    public bool CoversNextOf(LogRetention log, DeletionCause cause) => (Against & cause) != 0
        && log.NextPosition > After && log.NextFloor > FirstOf(log.Log);
}

/// <summary>The reasons for which retention deletes an entry.</summary>
[Flags]
internal enum DeletionCause
{
    None = 0,

    /// <summary>A limit of the topic's policy.</summary>
    Policy = 1,

    /// <summary>A limit that <c>retention.topics</c> or a library has set.</summary>
    Chosen = 2,

    /// <summary>All messages of the entry have expired.</summary>
    Expiry = 4,

    /// <summary><c>retention.keep</c>.</summary>
    Age = 8,

    /// <summary>A quota of the node, or a limit for what a snapshot of values covers.</summary>
    Quota = 16,

    /// <summary>A snapshot of latest values covers the entry, and no limit keeps it.</summary>
    Compaction = 32,

    /// <summary>The causes with which nobody has chosen to drop a topic's unread messages.
    /// </summary>
    General = Age | Quota | Compaction,

    All = Policy | Chosen | Expiry | General,
}

/// <summary>Somebody who needs entries.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Its name in the topic; empty for a kind that has only one.</param>
internal sealed record Holder(HolderKind Kind, string Name = "")
{
    /// <summary>In a shared database, the application of a subscription or of actors.</summary>
    public string? Application { get; init; }

    /// <summary>For <see cref="HolderKind.Peers"/>, one that is away, if any is known.</summary>
    public Did? Absent { get; init; }
}

/// <summary>The names are stored.</summary>
internal enum HolderKind
{
    Group,
    Subscription,
    Actor,

    /// <summary>The topic actors of an application that is not running.</summary>
    Application,

    /// <summary>Any peer, for this node's own entries.</summary>
    Peers,

    Archive,
    Site,

    /// <summary>The owner of a topic or a successor, with <c>retention.keep-unsent</c>.</summary>
    Owner,
}

/// <summary>Says that a topic exceeds a limit because of a holder.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Holder">The holder.</param>
/// <param name="RefusesPublishes">Whether the topic is full because of it.</param>
internal readonly record struct HeldEntries(TopicRef Topic, Holder Holder, bool RefusesPublishes);
