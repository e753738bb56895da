namespace Gossip.Actors.Protocol;

/// <summary>
/// Counts the attempts at the messages of one open bucket, and finds a message that ends its
/// process; see README.md, "Consumer groups". It starts from the <see cref="BucketRecord"/> of the
/// last worker, and makes the one for the next.
/// </summary>
internal sealed class BucketAttempts
{
    /// <summary>Ends the probation of quick handlers after a few seconds of full load.</summary>
    private const int ProbationBatches = 100;

    /// <summary>More than the work that a crash repeats, which contains the cause.</summary>
    private static readonly TimeSpan ProbationTime = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<(LogKey Log, MessageSlot Slot), MessageAttempts> _messages = [];
    private readonly int _bucket;
    private readonly WorkerSettings _settings;
    private BucketRecord? _written;
    private MessageAttempts? _alone;
    private int _suspects;
    private int _running;
    private int _batches;
    private bool _hasFinishedAny;
    private bool _isSuspectBatch;
    private TimeSpan _batchBegan;
    private TimeSpan _handlerTime;

    public BucketAttempts(int bucket, GroupState state, WorkerSettings settings, ClockReading now)
    {
        var record = state.Records.All[bucket];
        (_bucket, _settings, _suspects) = (bucket, settings, record.Suspects);
        IsOnProbation = record.IsOnProbation || record.IsHeld;
        foreach (var message in record.Attempts.Where(message => !IsFinished(message, state)))
        {
            var wasRunning = message.State == AttemptState.Running;
            var counted = wasRunning
                ? message with { Count = message.Count + 1, State = AttemptState.Interrupted }
                : message;
            _messages[(message.Log, message.Slot)] = counted;

            // The limit keeps a clock that differs from the last worker's from prolonging the wait.
            var delay = settings.DelayAfter(counted.Count).TotalMilliseconds;
            var left = wasRunning ? delay : record.RetryAt - now.UnixMilliseconds;
            var wait = IsExhausted(counted) ? 0 : Math.Clamp(left, 0, delay);
            var retryAt = now.Elapsed + TimeSpan.FromMilliseconds(wait);
            RetryAt = retryAt > RetryAt ? retryAt : RetryAt;
        }
    }

    /// <summary>
    /// Whether each batch is recorded before it runs, because a worker of the bucket did not end
    /// cleanly. If that happens again, the messages of the batch are suspects.
    /// </summary>
    public bool IsOnProbation { get; private set; }

    /// <summary>When the delay after the last unsuccessful attempt ends.</summary>
    public TimeSpan RetryAt { get; private set; }

    /// <summary>Whether the record must be written again.</summary>
    public bool IsChanged { get; private set; } = true;

    public bool IsBatchFull => _running >= BucketRecord.SuspectsMax;

    public MessageAttempts Of(BucketQueue.Item item) =>
        _messages.Count > 0 && _messages.TryGetValue(item.Key, out var message)
            ? message
            : new(item.Key.Log, item.Key.Slot, 0, AttemptState.Failed);

    /// <summary>Whether the message must run alone, so that a crash can be blamed on it.</summary>
    public bool IsSuspect(BucketQueue.Item item) =>
        _suspects > 0 || Of(item).State == AttemptState.Interrupted;

    /// <summary>Whether the worker ended during the last attempt that is allowed.</summary>
    public bool IsExhausted(MessageAttempts message) =>
        message.State == AttemptState.Interrupted && message.Count >= _settings.AttemptsMax;

    /// <summary>Adds a message to the batch. Returns true if that must be recorded first.</summary>
    public bool AddToBatch(BucketQueue.Item item)
    {
        _isSuspectBatch = IsSuspect(item);
        _alone = _isSuspectBatch ? Of(item) with { State = AttemptState.Running } : null;
        if (!IsOnProbation && _alone is null)
        {
            return false;
        }

        _running++;
        IsChanged = true;
        return true;
    }

    /// <summary>Stops blaming a crash on a suspect that is still running.</summary>
    public void Excuse()
    {
        IsChanged |= _alone is not null;
        _alone = null;
    }

    public void BeginBatch(TimeSpan now) => _batchBegan = now;

    /// <summary>Returns true if this ends the probation.</summary>
    public bool EndBatch(TimeSpan now)
    {
        var isProof = IsOnProbation && _hasFinishedAny && !_isSuspectBatch && _running > 0;
        IsChanged |= _running > 0;
        (_running, _alone, _hasFinishedAny) = (0, null, false);
        if (!isProof)
        {
            return false;
        }

        // The first batch may have ended just before the crash, however long it took.
        _handlerTime += _batches++ > 0 ? now - _batchBegan : TimeSpan.Zero;
        IsOnProbation = _batches < ProbationBatches && _handlerTime < ProbationTime;
        return !IsOnProbation;
    }

    /// <summary>Called when a message was handled or has become a dead letter.</summary>
    public void Finish(BucketQueue.Item item)
    {
        IsChanged |= (_messages.Count > 0 && _messages.Remove(item.Key)) || _suspects > 0;
        (_suspects, _hasFinishedAny) = (Math.Max(0, _suspects - 1), true);
    }

    public void Fail(BucketQueue.Item item, TimeSpan now)
    {
        var count = Of(item).Count + 1;
        _messages[item.Key] = new(item.Key.Log, item.Key.Slot, count, AttemptState.Failed);
        (RetryAt, IsChanged) = (now + _settings.DelayAfter(count), true);
    }

    /// <summary>Called after a reset, which gives every message all its attempts again.</summary>
    public void ForgetAttempts()
    {
        IsChanged |= _messages.Count > 0;
        _messages.Clear();
    }

    /// <summary>Returns the record that the state should have; maybe the one it has.</summary>
    public BucketRecord Write(GroupState state, bool isHeld, ClockReading now)
    {
        // After a partition, the record of the other side may have replaced this worker's.
        var current = state.Records.All[_bucket];
        if (!IsChanged && current == _written && current.IsHeld == isHeld)
        {
            return current;
        }

        var others = _messages.Values
            .Where(message => !IsFinished(message, state)
                && (message.Log, message.Slot) != (_alone?.Log, _alone?.Slot))
            .OrderByDescending(message => message.Count)
            .ThenBy(message => (message.Log, message.Slot));
        IEnumerable<MessageAttempts> all = _alone is { } alone ? others.Prepend(alone) : others;
        var delay = (long)(RetryAt - now.Elapsed).TotalMilliseconds;
        IsChanged = false;
        return _written = new(current.Version + 1)
        {
            IsHeld = isHeld,

            // Workers that live only briefly would otherwise never end a probation.
            IsOnProbation = IsOnProbation && (isHeld || _batches == 0),
            Suspects = Math.Max(_suspects, _running),
            RetryAt = delay > 0 ? now.UnixMilliseconds + delay : 0,
            Attempts = [.. all.Take(BucketRecord.MessagesMax)],
        };
    }

    private bool IsFinished(MessageAttempts message, GroupState state) =>
        state.Progress.Contains(message.Log, message.Slot, Buckets.Bit(_bucket));
}
