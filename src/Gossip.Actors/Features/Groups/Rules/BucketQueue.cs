namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// The messages of one bucket that are read but not handled. They leave the queue in their order,
/// one fetch at a time. A message that fails or is slow is set aside, and so are the later messages
/// of its key when the queue reaches them.
/// </summary>
internal sealed class BucketQueue(
    int number, GroupEpoch epoch, FinishedRanges finished, EntryCache cache,
    BucketAttempts attempts)
{
    private readonly Dictionary<LogKey, QueuedMessage> _lastOfLogs = [];
    private QueuedMessage? _last;
    private long _bytesRead;

    public int Number => number;

    /// <summary>The epoch whose progress decided what was queued.</summary>
    public GroupEpoch Epoch { get; private set; } = epoch;

    /// <summary>The position up to which the topic is read.</summary>
    public long Position { get; set; }

    /// <summary>Whether to search for its next unhandled message, instead of reading on.</summary>
    public bool MustLocate { get; set; } = true;

    /// <summary>The number of pages in a row that had only finished work.</summary>
    public int HandledPages { get; set; }

    /// <summary>The first message that is neither done nor set aside.</summary>
    public QueuedMessage? First { get; private set; }

    /// <summary>The number of messages that are neither done nor set aside.</summary>
    public int Count { get; private set; }

    /// <summary>The bytes of the pages from that of the first message on.</summary>
    public long Bytes => First is null ? 0 : _bytesRead - First.BytesBefore;

    public WaitingKeys Waiting { get; } = new();

    /// <summary>The number of messages that are given out, including those set aside.</summary>
    public int Leases { get; private set; }

    /// <summary>The number of messages that are given out, and still hold up the queue.</summary>
    public int QueueLeases { get; private set; }

    /// <summary>When the queue last gave out a message.</summary>
    public TimeSpan GivenAt { get; private set; }

    /// <summary>Since when there is no room to set the first message aside; otherwise null.
    /// </summary>
    public TimeSpan? FullSince { get; set; }

    public BucketAttempts Attempts => attempts;

    /// <summary>What <see cref="WriteAhead"/> must confirm before a message may run.</summary>
    public long AwaitedWrite { get; set; }

    /// <summary>The worker has left while messages were running, which is no clean end.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Since when the worker is giving the bucket up; otherwise null.</summary>
    public TimeSpan? ClosingSince { get; set; }

    /// <summary>False while the bucket only waits for its leases, in order to close.</summary>
    public bool IsServing { get; set; } = true;

    /// <summary>The messages that do not wait for another one.</summary>
    public IEnumerable<QueuedMessage> Heads =>
        First is null ? Waiting.Heads : Waiting.Heads.Append(First);

    public IEnumerable<QueuedMessage> Messages
    {
        get
        {
            for (var message = First; message is not null; message = After(message))
            {
                yield return message;
            }

            foreach (var message in Waiting.Messages)
            {
                yield return message;
            }
        }
    }

    /// <summary>Returns the next message in the queue.</summary>
    public static QueuedMessage? After(QueuedMessage message)
    {
        var next = message.Next;
        while (next is { IsDone: true } or { Line: not null })
        {
            next = next.Next;
        }

        return next;
    }

    /// <summary>Whether no earlier message of its key is unfinished, except in a batch.</summary>
    public bool IsNextOfKey(QueuedMessage message, GivenBatch? batch) =>
        (message.Line?.First ?? (Waiting.Has(message.Key) ? null : First)) is { } head
        && (head == message || (batch is not null && head.Batch == batch));

    /// <summary>Whether its first message waits only for a fetch.</summary>
    public bool IsReady(TimeSpan now) =>
        IsServing && QueueLeases == 0 && FullSince is null && First?.DueAt <= now;

    public MessageRange RangeOf(QueuedMessage message) =>
        new(message.Entry.Log, message.Place.Slot, message.End, Buckets.Bit(number));

    public QueuedMessage Add(GroupEntry entry, int index, ClockReading now)
    {
        var message = new QueuedMessage(
            this, cache.Use(entry, now.Elapsed), index, entry.OrderKeyOf(index), _bytesRead);
        message.End = message.NextSlot;
        attempts.Recall(message, now);
        Invariant.Holds(
            entry.BucketOf(index) == number && entry.Position > Position
                && (_last is null || _last.Order.CompareTo(message.Order) < 0),
            "a bucket queues its own messages once, in their order");
        _last?.Next = message;
        (First, _last) = (First ?? message, message);
        Count++;
        return message;
    }

    /// <summary>Returns the unfinished message whose range a new page continues, if any.</summary>
    public QueuedMessage? ResumeLog(LogKey log, MessageSlot start)
    {
        _lastOfLogs.Remove(log, out var last);
        last?.IsLastOfLog = false;
        return last?.End == start ? last : null;
    }

    public void SuspendLog(QueuedMessage last) =>
        (_lastOfLogs[last.Entry.Log], last.IsLastOfLog) = (last, true);

    /// <summary>Finishes a range in which the bucket has no unhandled message.</summary>
    public void Skip(LogKey log, MessageSlot from, MessageSlot to) =>
        finished.Add(Epoch, new(log, from, to, Buckets.Bit(number)));

    public void EndPage(GroupPage page) =>
        (Position, _bytesRead) = (page.Through, _bytesRead + page.Bytes);

    public void Lease(QueuedMessage message, GivenBatch batch)
    {
        Invariant.Holds(
            message is { IsDone: false, Batch: null },
            "a message is given out only if it is unfinished and not running");
        (message.Batch, message.Given) = (batch, message.Entry.Content ?? message.Given);
        batch.Messages.Add(message);
        batch.Leases++;
        CountLease(message, 1);
        GivenAt = message.Line is null ? batch.GivenAt : GivenAt;
    }

    public void EndLease(QueuedMessage message)
    {
        message.Batch!.Leases--;
        message.Batch = null;
        CountLease(message, -1);
    }

    /// <summary>Lets a message wait, and with it the later ones of its key.</summary>
    public void Delay(QueuedMessage message, TimeSpan until, bool isRetry)
    {
        var isFirstFailure = isRetry && !message.IsRetry;
        (message.DueAt, message.IsRetry) = (until, message.IsRetry || isRetry);
        if (message.Line is { } line)
        {
            Waiting.Sort(line);
            if (isFirstFailure)
            {
                line.Messages.ToList().ForEach(Narrow);
            }
        }
    }

    /// <param name="message">The first message, or one whose key waits already.</param>
    public void SetAside(QueuedMessage message)
    {
        Invariant.Holds(
            message.Line is null && (message == First || Waiting.Has(message.Key)),
            "a message is set aside only after the earlier ones of its key");
        var isOnlyLease = message.Batch is not null && Leases == 1;
        QueueLeases -= message.Batch is null ? 0 : 1;
        Waiting.Add(message);
        Unlink();
        if (isOnlyLease || message.Line!.First.IsRetry)
        {
            Narrow(message);
        }
    }

    public void Finish(QueuedMessage message)
    {
        finished.Add(Epoch, RangeOf(message));
        Remove(message);
    }

    /// <summary>Forgets a message that this node no longer has. It does not become progress.
    /// </summary>
    public void Drop(QueuedMessage message)
    {
        Narrow(message);
        Remove(message);
    }

    /// <summary>
    /// Lets the work count in the next epoch, for a bucket that cannot close yet. The ranges end
    /// first, because they can include messages that this epoch has reopened.
    /// </summary>
    public void ContinueIn(GroupEpoch next)
    {
        Messages.ToList().ForEach(Narrow);
        Epoch = next;
    }

    public void Close()
    {
        Invariant.Holds(Leases == 0, "a bucket closes only when none of its messages runs");
        Messages.ToList().ForEach(message => cache.Release(message.Entry));
    }

    private void Remove(QueuedMessage message)
    {
        Invariant.Holds(
            message is { IsDone: false, Batch: null },
            "a message ends once, and not while it runs");
        message.IsDone = true;
        attempts.Forget(message);
        cache.Release(message.Entry);
        EndRange(message);
        if (message.Line is null)
        {
            Unlink();
        }
        else
        {
            Waiting.Remove(message);
        }
    }

    /// <summary>Leaves only the message itself out of the progress, so that the lag is exact.
    /// </summary>
    private void Narrow(QueuedMessage message)
    {
        EndRange(message);
        if (message.NextSlot < message.End)
        {
            Skip(message.Entry.Log, message.NextSlot, message.End);
            message.End = message.NextSlot;
        }
    }

    private void EndRange(QueuedMessage message)
    {
        if (message.IsLastOfLog)
        {
            message.IsLastOfLog = false;
            _lastOfLogs.Remove(message.Entry.Log);
        }
    }

    /// <summary>A message that was set aside must not keep all later ones in memory.</summary>
    private void Unlink()
    {
        Count--;
        while (First is { IsDone: true } or { Line: not null })
        {
            var gone = First;
            (First, gone.Next, FullSince) = (gone.Next, null, null);
        }

        _last = First is null ? null : _last;
        Invariant.Holds((Count == 0) == (First is null), "a bucket counts its queued messages");
    }

    private void CountLease(QueuedMessage message, int change)
    {
        Leases += change;
        if (message.Line is not { } line)
        {
            QueueLeases += change;
        }
        else if ((line.Leases += change) == Math.Max(0, change))
        {
            Waiting.Sort(line);
        }

        Invariant.Holds(
            QueueLeases >= 0 && QueueLeases <= Math.Min(Leases, Count),
            "a bucket counts its running messages");
    }
}
