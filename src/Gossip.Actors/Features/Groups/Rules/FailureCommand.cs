using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>An operator's decision about a failing message, for whichever worker has it.</summary>
/// <param name="Bucket">The bucket of the message.</param>
/// <param name="Log">Its log.</param>
/// <param name="Slot">Its place in that log.</param>
/// <param name="FailingSince">
/// Its <see cref="MessageAttempts.Since"/>, so that the command does not apply again when the
/// message fails after a reset, or as a dead letter that was sent back.
/// </param>
/// <param name="GivesUp">Whether it becomes a dead letter. Otherwise, it is retried now.</param>
/// <param name="Time">Tells one retry from the next, in Unix milliseconds.</param>
internal sealed record FailureCommand(
    int Bucket, LogKey Log, MessageSlot Slot, long FailingSince, bool GivesUp, long Time)
{
    public bool IsFor(MessageAttempts message) =>
        message.Since == FailingSince && message.Slot == Slot && message.Log == Log;
}

/// <summary>The last command for each unfinished message of a group. Immutable.</summary>
internal sealed record FailureCommands(ImmutableArray<FailureCommand> All)
{
    /// <summary>They take 10 KiB of a status. A worker obeys each within a moment.</summary>
    public const int CountMax = 256;

    public static readonly FailureCommands None = new([]);

    /// <summary>
    /// Drops the commands for failures that are over, which would otherwise take up the room when
    /// their messages are sent back. Beyond the limit, it drops the oldest retries first, which are
    /// long done.
    /// </summary>
    public FailureCommands Merge(
        FailureCommands other, MessageFrontier progress, BucketRecords records)
    {
        if (All.IsEmpty && other.All.IsEmpty)
        {
            return this;
        }

        return new(
        [
            .. All.Concat(other.All)
                .Where(each => !progress.Contains(each.Log, each.Slot, Buckets.Bit(each.Bucket)))
                .Where(each => records.All[each.Bucket] is var record
                    && (record.IsAbridged || record.Attempts.Any(each.IsFor)))
                .OrderByDescending(c => (c.FailingSince, c.GivesUp, c.Time, c.Bucket))
                .DistinctBy(each => (each.Log, each.Slot))
                .OrderByDescending(each => (each.GivesUp, each.Time, each.Log, each.Slot))
                .Take(CountMax),
        ]);
    }

    public bool Equals(FailureCommands? other) =>
        other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;
}
