namespace Gossip.Actors.Protocol;

/// <summary>
/// What every member stores about a consumer group. Nodes merge their states in any order.
/// </summary>
internal sealed record GroupState
{
    public static readonly GroupState None = new();

    /// <summary>A few megabytes, and three times the logs that one status can carry.</summary>
    private const int ProgressStepsMax = 128 * 1024;

    private const int LostStepsMax = ProgressStepsMax / 8;

    /// <summary>Whether a worker has ever started, or the group was reset.</summary>
    public bool Exists { get; init; }

    public GroupEpoch Epoch { get; init; } = GroupEpoch.First;

    /// <summary>The messages that need no handling any more. It only grows in an epoch.</summary>
    public MessageFrontier Progress { get; init; } = MessageFrontier.Empty;

    /// <summary>
    /// Messages whose loss has been reported. They stay outside the progress, so they are still
    /// handled if a node that was unreachable brings them back.
    /// </summary>
    public MessageFrontier Lost { get; init; } = MessageFrontier.Empty;

    /// <summary>Merged by maximum, because every worker counts the same losses.</summary>
    public long LostEntries { get; init; }

    /// <summary>Merged by maximum, because both sides of a partition count them.</summary>
    public long Duplicates { get; init; }

    /// <summary>Returns this very object if the other state adds nothing.</summary>
    public GroupState Merge(GroupState other)
    {
        var (newer, older) = other.Epoch.Replaces(Epoch) ? (other, this) : (this, other);
        var merged = new GroupState
        {
            Exists = Exists || other.Exists,
            Epoch = newer.Epoch,
            Progress = newer.Progress.Union(newer.Epoch.Keep(older.Epoch, older.Progress)),
            Lost = Lost.Union(other.Lost),
            LostEntries = Math.Max(LostEntries, other.LostEntries),
            Duplicates = Math.Max(Duplicates, other.Duplicates),
        };
        return merged == this ? this : merged;
    }

    /// <summary>
    /// Merges the state of a peer, but leaves out a set that would grow beyond its limit: a peer
    /// can name ever new logs. That can only repeat messages, or the report of their loss.
    /// </summary>
    public (GroupState State, bool IsComplete) MergeWithinLimits(GroupState other)
    {
        var merged = Merge(other);
        var limited = merged with
        {
            Progress = merged.Progress.StepCount <= ProgressStepsMax
                ? merged.Progress
                : merged.Epoch.Keep(Epoch, Progress),
            Lost = merged.Lost.StepCount <= LostStepsMax ? merged.Lost : Lost,
        };
        return limited == merged ? (merged, true) : (limited, false);
    }

    /// <summary>Starts an epoch in which only these messages count as handled.</summary>
    public GroupState Reset(ulong id, MessageFrontier progress) => this with
    {
        Exists = true,
        Epoch = new(Epoch.Number + 1, id) { SentBack = Epoch.SentBack },
        Progress = progress,
    };

    /// <summary>Starts an epoch in which the messages of dead letters are handled again.</summary>
    public GroupState Reopen(ulong id, MessageFrontier messages, MessageFrontier letters) =>
        this with
        {
            Epoch = new(Epoch.Number + 1, id)
            {
                Parent = Epoch.Id,
                Reopened = messages,
                SentBack = Epoch.SentBack.Union(letters),
            },
            Progress = Progress.Except(messages),
        };
}
