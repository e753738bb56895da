namespace Gossip.Actors.Protocol;

/// <summary>The messages of one bucket that are read but not handled, in their order.</summary>
internal sealed class BucketQueue(
    int number, GroupEpoch epoch, FinishedRanges finished, BucketAttempts attempts)
{
    private Item? _last;
    private long _bytesRead;

    public int Number => number;

    /// <summary>The epoch whose progress decided what was queued.</summary>
    public GroupEpoch Epoch => epoch;

    /// <summary>The position up to which the topic is read; null until that is located.</summary>
    public long? Position { get; set; }

    /// <summary>The first message that is not done.</summary>
    public Item? First { get; private set; }

    /// <summary>The bytes of the pages from that of the first message on.</summary>
    public long Bytes => First is null ? 0 : _bytesRead - First.BytesBefore;

    /// <summary>The number of messages that are given out and not settled.</summary>
    public int Leases { get; set; }

    public TimeSpan GivenAt { get; set; }

    /// <summary>The last fetch that got messages of this bucket.</summary>
    public GivenBatch? Batch { get; set; }

    public TimeSpan LeaseDeadline { get; set; } = TimeSpan.MaxValue;

    public BucketAttempts Attempts => attempts;

    public TimeSpan RetryAt { get; set; } = attempts.RetryAt;

    /// <summary>What <see cref="WriteAhead"/> must confirm before a message may run.</summary>
    public long AwaitedWrite { get; set; }

    /// <summary>The worker has left while messages were running, which is no clean end.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>The worker is giving the bucket up, and waits only for its leases.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Whether the next fetch may take its messages.</summary>
    public bool IsReady(TimeSpan now) => !IsClosing && Leases == 0 && RetryAt <= now;

    /// <summary>Adds a range whose only unhandled message is the given one, or none.</summary>
    public void Add(LogKey log, MessageSlot from, MessageSlot to, GroupEntry? entry, int index)
    {
        var range = new MessageRange(log, from, to, Buckets.Bit(number));
        if (entry is null && First is null)
        {
            finished.Add(epoch, range);
            return;
        }

        var item = new Item(this, range, entry, index, _bytesRead) { IsDone = entry is null };
        _last?.Next = item;
        (First, _last) = (First ?? item, item);
    }

    public void EndPage(GroupPage page) =>
        (Position, _bytesRead) = (page.Through, _bytesRead + page.Bytes);

    /// <summary>
    /// Ranges become progress in their order, so that the progress stays one range for each log.
    /// </summary>
    public void Finish(Item item)
    {
        item.IsDone = true;
        for (; First is { IsDone: true }; First = First.Next)
        {
            finished.Add(epoch, First.Range);
        }

        _last = First is null ? null : _last;
    }

    /// <summary>Keeps what was acknowledged out of order, since the queue is dropped.</summary>
    public void Close()
    {
        for (var item = First; item is not null; item = item.Next)
        {
            if (item is { IsDone: true, Entry: not null })
            {
                finished.Add(epoch, item.Range);
            }
        }
    }

    /// <summary>The messages of one fetch, which can belong to several buckets.</summary>
    internal sealed class GivenBatch(long firstToken, TimeSpan givenAt)
    {
        public long FirstToken => firstToken;

        /// <summary>When it was given out, or any of its messages was last settled.</summary>
        public TimeSpan ActiveAt { get; set; } = givenAt;
    }

    internal sealed class Item(
        BucketQueue bucket, MessageRange range, GroupEntry? entry, int index, long bytesBefore)
    {
        public BucketQueue Bucket => bucket;

        public MessageRange Range => range;

        public GroupEntry? Entry => entry;

        public int Index => index;

        public long BytesBefore => bytesBefore;

        public (long Position, int Index) Order => (entry!.Position, index);

        /// <summary>Names the message on every node.</summary>
        public (LogKey Log, MessageSlot Slot) Key => (range.Log, entry!.SlotOf(index));

        public Item? Next { get; set; }

        public bool IsDone { get; set; }

        /// <summary>It waits for another worker while the others want these types.</summary>
        public TypeSelection? LeftFor { get; set; }

        public bool IsBecomingDeadLetter { get; set; }

        public FailedOutputs Outputs { get; set; } = FailedOutputs.None;

        /// <summary>Why it last had to stay although it was its turn, and since when.</summary>
        public (StallCause Cause, TimeSpan Since)? Wait { get; private set; }

        public void NoteWait(StallCause cause, TimeSpan since) =>
            Wait = (cause, Wait?.Since ?? since);
    }
}
