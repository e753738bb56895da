using System.Collections.Immutable;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>How the last attempt at a message ended. The numbers are those on the wire.</summary>
internal enum AttemptState
{
    Failed = 0,

    /// <summary>The message is running alone. This attempt is not in the count yet.</summary>
    Running = 1,

    /// <summary>The worker ended while the message was running alone.</summary>
    Interrupted = 2,

    /// <summary>The message is running beside others, or was when its worker ended.</summary>
    Suspected = 3,
}

/// <summary>The unsuccessful attempts at one message.</summary>
internal readonly record struct MessageAttempts(
    LogKey Log, MessageSlot Slot, int Count, AttemptState State)
{
    /// <summary>When the first one ended, in Unix milliseconds.</summary>
    public long Since { get; init; }

    /// <summary>When the delay after the last one ends, in Unix milliseconds.</summary>
    public long RetryAt { get; init; }

    /// <summary>How many of them ended their process.</summary>
    public int Crashes { get; init; }

    /// <inheritdoc cref="FailedOutputs.Attempts"/>
    public int Outputs { get; init; }

    /// <inheritdoc cref="FailedOutputs.Digest"/>
    public ulong OutputsDigest { get; init; }

    /// <summary>Why the last one failed, within the limits of <see cref="FailureText"/>.</summary>
    public string? Error { get; init; }

    /// <summary>A failure that does not count sets only the time, and 0.6.0 only the count.
    /// </summary>
    public bool HasFailed => Count > 0 || Since != 0;
}

/// <summary>
/// What the worker of a bucket leaves for the next one, beside the progress. Only that worker
/// writes it, so the highest version replaces the others.
/// </summary>
internal sealed record BucketRecord(long Version)
{
    /// <summary>The most messages whose attempts are kept: all that can wait.</summary>
    public const int MessagesMax = MessagePicker.WaitingMax;

    /// <summary>
    /// The most messages in a batch on probation. After a crash they all run alone, which takes
    /// some tens of milliseconds each.
    /// </summary>
    public const int SuspectsMax = 64;

    public static readonly BucketRecord None = new(0);

    /// <summary>If the next worker finds this set, the last one did not end cleanly.</summary>
    public bool IsHeld { get; init; }

    /// <inheritdoc cref="BucketAttempts.IsOnProbation"/>
    public bool IsOnProbation { get; init; }

    /// <summary>How many of the first unfinished messages are suspects, besides those named.
    /// </summary>
    public int Suspects { get; init; }

    /// <summary>When the last retry delay ends, in Unix milliseconds; 0 for none.</summary>
    public long RetryAt { get; init; }

    public ImmutableArray<MessageAttempts> Attempts { get; init; } = [];

    /// <summary>
    /// Whether it has only the counts of 16 messages, because release 0.6.0 has written or stored
    /// it, or a status had no room for more.
    /// </summary>
    public bool IsAbridged { get; init; }

    public bool HasErrors => Attempts.Any(static message => message.Error is not null);

    /// <summary>Both sides of a partition can write a version. The more wary one wins.</summary>
    private (long, bool, bool, bool, int, long, int) Rank =>
        (Version, !IsAbridged, IsHeld, IsOnProbation, Suspects, RetryAt, Attempts.Length);

    /// <summary>A copy that was stored without its errors loses against the original.</summary>
    public bool Replaces(BucketRecord other) => Rank.CompareTo(other.Rank) is var order
        && (order > 0 || (order == 0 && !other.HasErrors && HasErrors));

    public bool Equals(BucketRecord? other) =>
        other is not null && Rank == other.Rank
        && Attempts.AsSpan().SequenceEqual(other.Attempts.AsSpan());

    public override int GetHashCode() => Rank.GetHashCode();
}

/// <summary>The records of all buckets of a group. Immutable.</summary>
internal sealed record BucketRecords(ImmutableArray<BucketRecord> All)
{
    public static readonly BucketRecords None =
        new([.. Enumerable.Repeat(BucketRecord.None, Buckets.Count)]);

    public bool HasErrors => All.Any(static record => record.HasErrors);

    public IEnumerable<string> Errors => All.Where(record => !record.Attempts.IsEmpty)
        .SelectMany(record => record.Attempts.Select(message => message.Error)).OfType<string>();

    public bool HasAllErrorsOf(BucketRecords other) =>
        !other.HasErrors || !other.Errors.Except(Errors, StringComparer.Ordinal).Any();

    /// <summary>Returns this very object if the other has no newer record.</summary>
    public BucketRecords Merge(BucketRecords other)
    {
        var merged = All;
        for (var bucket = 0; bucket < Buckets.Count; bucket++)
        {
            if (other.All[bucket].Replaces(All[bucket]))
            {
                merged = merged.SetItem(bucket, other.All[bucket]);
            }
        }

        return merged == All ? this : new(merged);
    }

    public BucketRecords WithoutAttempts() => new(
    [
        .. All.Select(record => record.Attempts.IsEmpty
            ? record
            : record with
            {
                Version = record.Version + 1, RetryAt = 0, Attempts = [], IsAbridged = false,
            }),
    ]);

    /// <summary>Drops the errors of the messages that a test of bucket and message selects.
    /// </summary>
    public BucketRecords WithoutErrors(Func<int, MessageAttempts, bool> selects) => new(
    [
        .. All.Select((record, bucket) => record.Attempts.IsEmpty ? record : record with
        {
            Attempts =
            [
                .. record.Attempts.Select(each => each.Error is not null && selects(bucket, each)
                    ? each with { Error = null }
                    : each),
            ],
        }),
    ]);

    public bool Equals(BucketRecords? other) =>
        other is not null && All.AsSpan().SequenceEqual(other.All.AsSpan());

    public override int GetHashCode() => All[0].GetHashCode();
}
