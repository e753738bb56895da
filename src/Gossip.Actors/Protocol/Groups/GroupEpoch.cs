namespace Gossip.Actors.Protocol;

/// <summary>
/// Progress is merged by union, so it can shrink only by starting a new epoch. The higher number
/// wins, and the higher id if two nodes started one at the same time.
/// </summary>
internal sealed record GroupEpoch(long Number, ulong Id)
{
    public static readonly GroupEpoch First = new(0, 0);

    /// <summary>The id of the epoch whose progress still counts; null after a reset.</summary>
    public ulong? Parent { get; init; }

    /// <summary>The messages for which the progress of the parent does not count.</summary>
    public MessageFrontier Reopened { get; init; } = MessageFrontier.Empty;

    /// <summary>The messages of the dead-letter topic that have been sent back.</summary>
    public MessageFrontier SentBack { get; init; } = MessageFrontier.Empty;

    public bool Is(GroupEpoch other) => Number == other.Number && Id == other.Id;

    public bool Replaces(GroupEpoch other) => (Number, Id).CompareTo((other.Number, other.Id)) > 0;

    /// <summary>Returns the part of another epoch's progress that counts in this one.</summary>
    public MessageFrontier Keep(GroupEpoch other, MessageFrontier progress) => Is(other) ? progress
        : other.Number == Number - 1 && other.Id == Parent ? progress.Except(Reopened)
        : MessageFrontier.Empty;
}
