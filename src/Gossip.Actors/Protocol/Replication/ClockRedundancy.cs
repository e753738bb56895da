namespace Gossip.Actors.Protocol.Replication;

/// <summary>
/// How many logs a clock names even if other dependencies imply them. A direct dependency still
/// orders two entries on a node where the entry between them is deleted or disputed. Only the
/// simulator, whose topics have few logs, lowers these numbers.
/// </summary>
/// <param name="IsMinimal">Whether clocks name no implied log at all.</param>
internal readonly record struct ClockRedundancy(bool IsMinimal)
{
    public static ClockRedundancy Default => default;

    /// <summary>
    /// Up to this many new logs, a clock names all of them. That covers the active writers of most
    /// clusters, and takes about 2 kB.
    /// </summary>
    public int AllLogsMax => IsMinimal ? 0 : 32;

    /// <summary>
    /// The most recent logs that a clock names if there are more. Every restart pays for them, and
    /// they contain the messages that an entry most likely answers.
    /// </summary>
    public int RecentLogs => IsMinimal ? 0 : 4;
}
