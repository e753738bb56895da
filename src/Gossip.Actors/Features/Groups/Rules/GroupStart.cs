namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Where a worker began a group that it took to be new. The worker may have been wrong, so the
/// skipped messages are separate from the handled ones, and a start can be taken back.
/// </summary>
/// <param name="Time">When the worker joined, in Unix milliseconds.</param>
/// <param name="Id">A random number.</param>
/// <param name="Skipped">The messages before the start.</param>
internal sealed record GroupStart(long Time, ulong Id, MessageFrontier Skipped)
{
    /// <summary>Whether the worker could ask other members, and none knew the group.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>A start that skips nothing. Its time lets it win against later ones.</summary>
    public static GroupStart AtOldest(long time) => new(time, 0, MessageFrontier.Empty);

    /// <summary>
    /// Returns the earlier of two starts. Of two copies of one start, it returns the larger,
    /// because a status may have had room for only a part.
    /// </summary>
    public GroupStart Earlier(GroupStart other) =>
        (other.Time, other.Id, -other.Skipped.StepCount).CompareTo((Time, Id, -Skipped.StepCount))
            < 0 ? other : this;

    /// <summary>
    /// Whether this start loses against a state that has none. That state may also be this very
    /// group as release 0.2.0 has stored it, so a confirmed start loses only if the other
    /// has worked on messages that it skips.
    /// </summary>
    public bool LosesAgainst(GroupState other) =>
        (other.Exists && !IsConfirmed) || !other.Progress.Intersect(Skipped).IsEmpty;

    /// <summary>Returns the start without messages that are to be handled after all.</summary>
    public GroupStart Except(MessageFrontier messages) =>
        this with { Skipped = Skipped.Except(messages) };
}
