namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>The application to which a group belongs, as a registered worker records it.</summary>
/// <param name="Application">The name of the application.</param>
/// <param name="Handler">A hash of the handler's class and its type of message.</param>
internal sealed record GroupOwner(string Application, ulong Handler)
{
    /// <summary>
    /// The application from which the group is moving; empty for none. Its workers keep running, so
    /// that the move can be a rolling deployment, and can be rolled back.
    /// </summary>
    public string Former { get; init; } = "";

    /// <summary>When the group got its first record, in Unix milliseconds.</summary>
    public long Time { get; init; }

    /// <summary>Counts the changes since then.</summary>
    public long Version { get; init; }

    /// <summary>Whether the first record came with the group, so all progress is the owner's.
    /// </summary>
    public bool IsFounder { get; init; }

    /// <summary>Returns the latest version of the earliest record.</summary>
    public static GroupOwner? Merge(GroupOwner? one, GroupOwner? other) =>
        one is null || (other is not null && Compare(other, one) > 0) ? other : one;

    public bool Admits(string application) =>
        application == Application || (application == Former && Former.Length > 0);

    public bool Admits(GroupOwner worker) =>
        Admits(worker.Application) || worker.Former == Application;

    /// <summary>Whether another application founded the group without knowing this record.
    /// </summary>
    public bool Displaces(GroupOwner? other) =>
        other is { IsFounder: true } && !Admits(other) && Compare(this, other) > 0;

    /// <summary>Returns the record after a worker that it admits has begun.</summary>
    public GroupOwner UpdatedBy(GroupOwner worker)
    {
        var updated = worker with { Time = Time, Version = Version, IsFounder = IsFounder };
        return updated == this || !worker.Admits(Application)
            ? this
            : updated with { Version = Version + 1 };
    }

    private static int Compare(GroupOwner one, GroupOwner other)
    {
        var order = (other.Time, one.Version, one.IsFounder, one.Handler)
            .CompareTo((one.Time, other.Version, other.IsFounder, other.Handler));
        order = order != 0 ? order : string.CompareOrdinal(one.Application, other.Application);
        return order != 0 ? order : string.CompareOrdinal(one.Former, other.Former);
    }
}
