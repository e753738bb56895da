namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// What every member stores about a consumer group. Nodes merge their states in any order.
/// </summary>
internal sealed record GroupState
{
    public static readonly GroupState None = new();

    /// <summary>A few megabytes, and three times the logs that one status can carry.</summary>
    private const int ProgressStepsMax = 128 * 1024;

    private const int OtherStepsMax = ProgressStepsMax / 8;

    /// <summary>Whether a worker has started or the group was reset, since any deletion.</summary>
    public bool Exists { get; init; }

    /// <summary>The state then only keeps members from bringing the group back.</summary>
    public bool IsDeleted => Epoch.Id == GroupEpoch.DeletedId;

    public bool IsStored => Exists || IsDeleted;

    /// <summary>
    /// The number of the epoch in which the group was last deleted; 0 for never. Losses, duplicates
    /// and records from before then belong to another group of the same name.
    /// </summary>
    public long DeletedIn { get; init; }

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

    public BucketRecords Records { get; init; } = BucketRecords.None;

    public FailureCommands Commands { get; init; } = FailureCommands.None;

    /// <summary>The commands for the messages that are still failing.</summary>
    public FailureCommands OpenCommands => Commands.Merge(FailureCommands.None, Progress, Records);

    /// <summary>The unfinished messages of which an attempt has failed.</summary>
    public IEnumerable<(int Bucket, MessageAttempts Message)> Failing =>
        from bucket in Enumerable.Range(0, Buckets.Count)
        from message in Records.All[bucket].Attempts
        where message.HasFailed && !IsOver(bucket, message)
        select (bucket, message);

    public GroupPauses Pauses { get; init; } = GroupPauses.None;

    public GroupTypes Types { get; init; } = GroupTypes.None;

    /// <summary>Null until a registered worker has begun.</summary>
    public GroupOwner? Owner { get; init; }

    /// <summary>
    /// The number for a reset. After a deletion, one number is left for a revival and one for a new
    /// group, so that each of the three replaces the one before.
    /// </summary>
    private long NextNumber => Epoch.Number + (IsDeleted ? 3 : 1);

    /// <summary>Returns this very object if the other state adds nothing.</summary>
    public GroupState Merge(GroupState other)
    {
        // Two applications have each founded the group. The owner must still get the messages that
        // the other one has handled.
        if (DeletedIn == other.DeletedIn && Owner != other.Owner)
        {
            if (Owner?.Displaces(other.Owner) == true)
            {
                return this;
            }

            if (other.Owner?.Displaces(Owner) == true)
            {
                return other;
            }
        }

        var (newer, older) = other.Epoch.Replaces(Epoch) ? (other, this) : (this, other);
        var epoch = !newer.Epoch.Continues(older.Epoch) ? newer.Epoch : newer.Epoch with
        {
            SentBack = newer.Epoch.SentBack.Union(older.Epoch.SentBack),
            Start = ChooseStart(newer, older),
        };
        var one = DeletedIn >= other.DeletedIn ? this : other;
        var two = DeletedIn == other.DeletedIn ? other : one;
        var progress = epoch.Keep(newer.Epoch, newer.Progress)
            .Union(epoch.Keep(older.Epoch, older.Progress));
        var records = one.Records.Merge(two.Records);
        var merged = new GroupState
        {
            Exists = !newer.IsDeleted && (Exists || other.Exists),
            DeletedIn = one.DeletedIn,
            Epoch = epoch,
            Progress = progress,
            Lost = one.Lost.Union(two.Lost),
            LostEntries = Math.Max(one.LostEntries, two.LostEntries),
            Duplicates = Math.Max(one.Duplicates, two.Duplicates),
            Records = records,
            Commands = one.Commands.Merge(two.Commands, progress, records),
            Pauses = one.Pauses.Merge(two.Pauses),
            Types = one.Types.Merge(two.Types),
            Owner = GroupOwner.Merge(one.Owner, two.Owner),
        };
        return merged == this ? this : merged;
    }

    /// <summary>
    /// Merges the state of a peer, but leaves out a set that would grow beyond its limit: a peer
    /// can name ever new logs. That can only repeat messages or the report of their loss, or leave
    /// dead letters open.
    /// </summary>
    public (GroupState State, bool IsComplete) MergeWithinLimits(GroupState other)
    {
        var merged = Merge(other);
        var newer = other.Epoch.Replaces(Epoch) ? other.Epoch : Epoch;
        var limited = merged with
        {
            Epoch = merged.Epoch.SentBack.StepCount <= OtherStepsMax
                ? merged.Epoch
                : merged.Epoch with { SentBack = newer.SentBack },
            Progress = merged.Progress.StepCount <= ProgressStepsMax
                ? merged.Progress
                : merged.Epoch.Keep(Epoch, Progress),
            Lost = merged.Lost.StepCount <= OtherStepsMax ? merged.Lost : Lost,
        };
        return limited == merged ? (merged, true) : (limited, false);
    }

    /// <summary>
    /// Creates the group for its first worker. Workers that do so at the same time choose the same
    /// epoch, and a reset replaces it.
    /// </summary>
    public GroupState Create(GroupStart? start)
    {
        var epoch = IsDeleted ? new(NextNumber - 1, 0) { SentBack = Epoch.SentBack } : Epoch;
        var progress = IsDeleted ? MessageFrontier.Empty : Progress;
        return this with
        {
            Exists = true,
            Epoch = epoch with { Start = start },
            Progress = progress.Union(start?.Skipped ?? MessageFrontier.Empty),
        };
    }

    /// <summary>Starts an epoch in which only these messages count as handled.</summary>
    /// <remarks>A start keeps them apart from the messages that are handled later.</remarks>
    public GroupState Reset(ulong id, MessageFrontier progress, GroupStart? start = null) =>
        this with
        {
            Exists = true,
            Epoch = new(NextNumber, id) { SentBack = Epoch.SentBack, Start = start },
            Progress = progress,
            Records = Records.WithoutAttempts(),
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
                Start = Epoch.Start?.Except(messages),
            },
            Progress = Progress.Except(messages),
        };

    public GroupState With(FailureCommand command) =>
        this with { Commands = Commands.Merge(new([command]), Progress, Records) };

    /// <summary>Whether a message in the record of a bucket is finished or lost.</summary>
    public bool IsOver(int bucket, MessageAttempts message) =>
        Progress.Contains(message.Log, message.Slot, Buckets.Bit(bucket))
        || Lost.Contains(message.Log, message.Slot, Buckets.Bit(bucket));

    /// <summary>Closes dead letters. It starts no epoch, so it never repeats work.</summary>
    public GroupState Discard(MessageFrontier letters) =>
        this with { Epoch = Epoch with { SentBack = Epoch.SentBack.Union(letters) } };

    /// <summary>
    /// Starts the epoch of a deleted group. Its number is at least the time in seconds, so that it
    /// also replaces resets that this node has not heard of.
    /// </summary>
    public GroupState Delete(long unixMilliseconds)
    {
        var number = Math.Max(Epoch.Number + 1, unixMilliseconds / 1000);
        return new()
        {
            DeletedIn = number,
            Epoch = new(number, GroupEpoch.DeletedId) { SentBack = Epoch.SentBack },
        };
    }

    /// <summary>
    /// Keeps this state after a deletion that missed a running worker. Nodes that do so from the
    /// same epoch choose the same id, so they keep each other's progress. A group that was
    /// created since the deletion replaces it.
    /// </summary>
    public GroupState Revive(GroupEpoch deletion) => this with
    {
        Exists = true,
        DeletedIn = deletion.Number,
        Epoch = Epoch with
        {
            Number = deletion.Number + 1,
            Id = Epoch.Id >> 1,
            Parent = null,
        },
    };

    /// <summary>A start loses against an earlier one, and against a group that had none.</summary>
    private static GroupStart? ChooseStart(GroupState newer, GroupState older) =>
        (newer.Epoch.Start, older.Epoch.Start?.Except(newer.Epoch.Reopened)) switch
        {
            ({ } one, { } other) => one.Id == other.Id && !newer.Epoch.Is(older.Epoch)
                ? one
                : one.Earlier(other),
            ({ } one, null) => one.LosesAgainst(older) ? null : one,
            (null, { } other) => other.LosesAgainst(newer) ? null : other,
            _ => null,
        };
}
