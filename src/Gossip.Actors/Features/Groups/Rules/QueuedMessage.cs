namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// A message that a worker has read and not finished. It does not keep its content in memory,
/// except while it is given out.
/// </summary>
internal sealed class QueuedMessage(
    BucketQueue bucket, EntryCache.Item entry, int index, ulong key, long bytesBefore)
{
    public BucketQueue Bucket => bucket;

    public EntryCache.Item Entry => entry;

    public int Index => index;

    /// <inheritdoc cref="GroupEntry.OrderKeyOf"/>
    public ulong Key => key;

    /// <summary>The bytes that its bucket had read before the message's page.</summary>
    public long BytesBefore => bytesBefore;

    public (long Position, int Index) Order => (entry.Position, index);

    /// <summary>Names the message on every node.</summary>
    public (LogKey Log, MessageSlot Slot) Place => (entry.Log, new(entry.Seq, index));

    /// <summary>The place after the message in its log.</summary>
    public MessageSlot NextSlot => Place.Slot.Next(entry.MessageCount);

    /// <summary>
    /// The end of the range that becomes progress with this message. It reaches to the bucket's
    /// next message, so that the progress stays one range while messages finish in their order.
    /// </summary>
    public MessageSlot End { get; set; }

    /// <summary>Whether the next page may extend its range.</summary>
    public bool IsLastOfLog { get; set; }

    /// <summary>The next message in its bucket's queue.</summary>
    public QueuedMessage? Next { get; set; }

    /// <summary>Null unless the message was set aside.</summary>
    public WaitingKeys.Line? Line { get; set; }

    /// <summary>Null unless the message is given out.</summary>
    public GivenBatch? Batch { get; set; }

    /// <summary>Its content while it is given out, from which a dead letter can be made.</summary>
    public GroupEntry? Given { get; set; }

    public bool IsDone { get; set; }

    /// <summary>Whether an attempt has not succeeded, so that the next one is a retry.</summary>
    public bool IsRetry { get; set; }

    /// <summary>It is not given out before this time.</summary>
    public TimeSpan DueAt { get; set; }

    /// <summary>It waits for another worker while the others want these types.</summary>
    public TypeSelection? LeftFor { get; set; }

    public bool IsBecomingDeadLetter { get; set; }

    /// <summary>The last command of an operator that was applied to it.</summary>
    public FailureCommand? Command { get; set; }

    /// <summary>Its <see cref="GroupStall.Label"/>, which outlasts its content in memory.</summary>
    public string? Label { get; set; }

    public FailedOutputs Outputs { get; set; } = FailedOutputs.None;

    /// <summary>Why it last had to stay although it was its turn, and since when.</summary>
    public (StallCause Cause, TimeSpan Since)? Wait { get; private set; }

    public void NoteWait(StallCause cause, TimeSpan since) => Wait = (cause, Wait?.Since ?? since);

    public bool IsIn(MessageFrontier messages) =>
        messages.Contains(entry.Log, Place.Slot, Buckets.Bit(bucket.Number));
}
