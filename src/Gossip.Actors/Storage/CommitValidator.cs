namespace Gossip.Actors.Storage;

/// <summary>
/// Checks that a batch is one that a correct state machine can send. Every store calls it before it
/// writes.
/// </summary>
internal static class CommitValidator
{
    public static void Check(TopicCommit commit, long lastPosition)
    {
        var dots = new HashSet<Dot>();
        foreach (var entry in commit.Entries)
        {
            Invariant.Holds(
                entry.SignedHeader.Topic == commit.Topic, $"{entry.Dot} belongs to another topic.");
            Invariant.Holds(dots.Add(entry.Dot), $"{entry.Dot} occurs twice in one batch.");
        }

        var logs = new HashSet<LogId>();
        foreach (var record in commit.Logs)
        {
            Invariant.Holds(logs.Add(record.Log), $"{record.Log} occurs twice in one batch.");
        }

        var placed = new HashSet<Dot>();
        var position = lastPosition;
        foreach (var placement in commit.Placements)
        {
            Invariant.Holds(
                placement.Position > position,
                $"{placement.Dot} is placed at {placement.Position}, not after {position}.");
            Invariant.Holds(placed.Add(placement.Dot), $"{placement.Dot} is placed twice.");
            position = placement.Position;
        }
    }

    /// <summary>Checks that a log's end rises only if a policy set it.</summary>
    public static void CheckClosure(LogRecord record, long? closedAt, long? policyEnd) =>
        Invariant.Holds(
            closedAt is null || record.ClosedAt <= closedAt || closedAt == policyEnd,
            $"The closure of {record.Log} moves from {closedAt} to {record.ClosedAt}.");

    public static InvariantException TopicUnknown(object topic) =>
        new($"Topic {topic} is used before it was joined.") { UnknownTopic = topic };

    public static StoreException Named(TopicRef topic) =>
        new(StoreFault.Named,
            $"Another topic on this node is already called '{topic.Name}'. Choose another label. "
            + "If an earlier attempt to create this topic failed, restart the node to open it.");

    public static StoreException Superseded(object topic, long generation, long newest) =>
        new(StoreFault.Superseded,
            $"Topic {topic}: generation {generation} was replaced by {newest}; "
            + "nothing was written.");
}
