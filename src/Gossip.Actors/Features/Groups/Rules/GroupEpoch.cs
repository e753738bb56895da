namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Progress is merged by union, so it can shrink only by starting a new epoch. The higher number
/// wins, and the higher id if two nodes started one at the same time.
/// </summary>
internal sealed record GroupEpoch(long Number, ulong Id)
{
    /// <summary>Marks the epoch of a deleted group, also in stored progress.</summary>
    public const ulong DeletedId = ulong.MaxValue;

    public static readonly GroupEpoch First = new(0, 0);

    /// <summary>The id of the epoch whose progress still counts; null after a reset.</summary>
    public ulong? Parent { get; init; }

    /// <summary>The messages for which the progress of the parent does not count.</summary>
    public MessageFrontier Reopened { get; init; } = MessageFrontier.Empty;

    /// <summary>The messages of the dead-letter topic that were sent back or discarded.</summary>
    public MessageFrontier SentBack { get; init; } = MessageFrontier.Empty;

    /// <summary>Null after a reset by release 0.6.0 or in a memory topic, and in progress that
    /// release 0.2.0 has stored.</summary>
    public GroupStart? Start { get; init; }

    /// <summary>Whether progress means the same in both epochs.</summary>
    public bool Is(GroupEpoch other) => HasIdOf(other) && Start?.Id == other.Start?.Id;

    /// <summary>Returns only what <see cref="Is"/> compares, without the sets of messages.
    /// </summary>
    public GroupEpoch WithoutMessages() => new(Number, Id)
    {
        Start = Start is null ? null : Start with { Skipped = MessageFrontier.Empty },
    };

    public bool Replaces(GroupEpoch other) => (Number, Id).CompareTo((other.Number, other.Id)) > 0;

    /// <summary>Whether this is the other epoch or its child.</summary>
    public bool Continues(GroupEpoch other) =>
        HasIdOf(other) || (other.Number == Number - 1 && other.Id == Parent);

    /// <summary>Returns the part of another epoch's progress that counts in this one.</summary>
    public MessageFrontier Keep(GroupEpoch other, MessageFrontier progress)
    {
        if (!Continues(other))
        {
            return MessageFrontier.Empty;
        }

        var kept = other.Start is { } start && start.Id != Start?.Id
            ? progress.Except(start.Skipped)
            : progress;
        return HasIdOf(other) ? kept : kept.Except(Reopened);
    }

    /// <summary>Whether messages that the other's start skipped must be handled after all.
    /// </summary>
    public bool TakesBackStartOf(GroupEpoch other) =>
        other.Start is { } start && start.Id != Start?.Id && Continues(other)
        && !start.Skipped.Except(Start?.Skipped ?? MessageFrontier.Empty).IsEmpty;

    private bool HasIdOf(GroupEpoch other) => Number == other.Number && Id == other.Id;
}
