namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Counts the attempts at the messages of one open bucket, and finds a message that ends its
/// process; see README.md, "Consumer groups". It starts from the <see cref="BucketRecord"/> of the
/// last worker, and makes the one for the next.
/// </summary>
internal sealed class BucketAttempts
{
    public const string InterruptedError =
        "The process ended, or the worker left, while only this message was running.";

    /// <summary>Ends the probation of quick handlers after a few seconds of full load.</summary>
    private const int ProbationBatches = 100;

    /// <summary>More than the work that a crash repeats, which contains the cause.</summary>
    private static readonly TimeSpan ProbationTime = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<(LogKey Log, MessageSlot Slot), MessageAttempts> _messages = [];

    /// <summary>The messages that the record shows as running.</summary>
    private readonly HashSet<QueuedMessage> _running = [];

    private readonly HashSet<QueuedMessage> _suspects = [];

    /// <summary>The retries after a crash, whose turn can come after the probation.</summary>
    private readonly HashSet<QueuedMessage> _unproven = [];

    private readonly bool _followsCrash;
    private readonly int _bucket;
    private readonly WorkerSettings _settings;
    private readonly List<FailureCommand> _giveUps;
    private BucketRecord? _written;
    private QueuedMessage? _alone;

    /// <inheritdoc cref="BucketRecord.Suspects"/>
    private int _unnamedSuspects;

    private int _batches;
    private long _lastBatch;
    private TimeSpan _handlerTime;

    /// <summary>Whether there are further failures, which can wait for the next status.</summary>
    private bool _hasFailedAgain;

    public BucketAttempts(int bucket, GroupState state, WorkerSettings settings, ClockReading now)
    {
        var record = state.Records.All[bucket];
        (_bucket, _settings, _unnamedSuspects) = (bucket, settings, record.Suspects);
        IsOnProbation = _followsCrash = record.IsOnProbation || record.IsHeld;
        _giveUps = [.. state.Commands.All.Where(each => each.GivesUp && each.Bucket == bucket)];
        foreach (var stored in record.Attempts.Where(message => !state.IsOver(bucket, message)))
        {
            // An abridged record has no times for each message.
            var message = !record.IsAbridged ? stored : stored with
            {
                Since = now.UnixMilliseconds - Milliseconds(settings.DelaysBefore(stored.Count)),
                RetryAt = record.RetryAt,
                Crashes = stored.State == AttemptState.Failed ? 0 : Math.Min(stored.Count, 1),
            };
            _messages[(message.Log, message.Slot)] = message.State != AttemptState.Running
                ? message
                : Counted(message, now) with
                {
                    State = AttemptState.Interrupted,
                    Crashes = message.Crashes + 1,
                    Error = InterruptedError,
                };
        }
    }

    /// <summary>
    /// Whether each batch is recorded before it runs, because a worker of the bucket did not end
    /// cleanly. If that happens again, the messages of the batch are suspects.
    /// </summary>
    public bool IsOnProbation { get; private set; }

    /// <summary>Whether the record must be written again soon.</summary>
    public bool IsChanged { get; private set; } = true;

    public bool IsBatchFull => _running.Count >= BucketRecord.SuspectsMax;

    /// <summary>Whether a suspect is next in the bucket, or next of its key.</summary>
    public bool HasSuspects =>
        _suspects.Any(message => message.Line is null || message.Line.First == message);

    public MessageAttempts Of(QueuedMessage message) =>
        _messages.Count > 0 && _messages.TryGetValue(message.Place, out var attempts)
            ? attempts
            : new(message.Place.Log, message.Place.Slot, 0, AttemptState.Failed);

    /// <summary>Gives a message that was just read what earlier workers knew of it.</summary>
    public void Recall(QueuedMessage message, ClockReading now)
    {
        if (_messages.Count == 0 && _unnamedSuspects == 0)
        {
            return;
        }

        var attempts = Of(message);
        if (_unnamedSuspects > 0)
        {
            _unnamedSuspects--;
            _messages[message.Place] = attempts = Suspected(attempts);
        }

        if (attempts.State != AttemptState.Failed)
        {
            _suspects.Add(message);
        }

        if (attempts.HasFailed)
        {
            // A message that was given up while it had no worker must not run once more.
            message.Command = _giveUps.Find(command => command.IsFor(attempts));

            // The limits keep a clock that differs from the last worker's from prolonging the wait.
            var delay = IsExhausted(attempts) || message.Command is not null
                ? 0
                : Milliseconds(_settings.DelayAfter(attempts.Count));
            var left = Math.Clamp(attempts.RetryAt - now.UnixMilliseconds, 0, delay);
            var age = Math.Clamp(now.UnixMilliseconds - attempts.Since, 0, int.MaxValue);
            message.IsRetry = true;
            message.DueAt = now.Elapsed + TimeSpan.FromMilliseconds(left);
            message.Outputs = new([], attempts.Outputs, attempts.OutputsDigest);
            message.NoteWait(StallCause.Retried, now.Elapsed - TimeSpan.FromMilliseconds(age));
            if (_followsCrash)
            {
                _unproven.Add(message);
            }
        }
    }

    /// <summary>Whether the message must run alone, so that a crash can be blamed on it.</summary>
    public bool IsSuspect(QueuedMessage message) =>
        _suspects.Count > 0 && _suspects.Contains(message);

    /// <summary>Whether the worker ended during the last attempt that is allowed.</summary>
    public bool IsExhausted(MessageAttempts message) =>
        message.State == AttemptState.Interrupted && (_settings.AttemptsMax is { } max
            ? message.Count >= max
            : message.Crashes >= WorkerSettings.AttemptsMin);

    /// <summary>Whether the message becomes a dead letter if its running attempt fails.</summary>
    public bool IsLastAttempt(MessageAttempts message, ClockReading now) =>
        message.Count + 1 >= (_settings.AttemptsMax ?? WorkerSettings.AttemptsMin)
        && (_settings.AttemptsMax is not null
            || now.UnixMilliseconds - message.Since >= Milliseconds(WorkerSettings.RetryTime));

    /// <summary>Begins an attempt. Returns true if that must be recorded first.</summary>
    public bool Begin(QueuedMessage message)
    {
        var isSuspect = IsSuspect(message);
        if (!IsOnProbation && !isSuspect && !(message.IsRetry && _unproven.Contains(message)))
        {
            return false;
        }

        _alone = isSuspect ? message : _alone;
        var isNew = _running.Add(message);
        Invariant.Holds(isNew, "an attempt begins only after the last one has ended");
        IsChanged = true;
        return true;
    }

    /// <summary>Stops blaming a crash on a suspect that is still running.</summary>
    public void Excuse()
    {
        IsChanged |= _alone is not null;
        _alone = null;
    }

    /// <summary>Ends an attempt. Returns true if this ends the probation.</summary>
    public bool End(QueuedMessage message, GivenBatch batch, DeliveryOutcome outcome, TimeSpan now)
    {
        if (_running.Count == 0 || !_running.Remove(message))
        {
            return false;
        }

        (_alone, IsChanged) = (_alone == message ? null : _alone, true);
        if (!IsOnProbation || outcome != DeliveryOutcome.Handled || IsSuspect(message)
            || batch.FirstToken == _lastBatch)
        {
            return false;
        }

        // The first batch may have ended just before the crash, however long it took.
        _lastBatch = batch.FirstToken;
        _handlerTime += _batches++ > 0 ? now - batch.SentAt : TimeSpan.Zero;
        IsOnProbation = _batches < ProbationBatches && _handlerTime < ProbationTime;
        return !IsOnProbation;
    }

    /// <summary>Called when a message needs no further attempt.</summary>
    public void Forget(QueuedMessage message)
    {
        if (_messages.Count > 0)
        {
            IsChanged |= _messages.Remove(message.Place);
            _unproven.Remove(message);
        }

        if (_suspects.Count > 0)
        {
            _suspects.Remove(message);
        }
    }

    /// <summary>Returns the delay before the next attempt.</summary>
    public TimeSpan Fail(QueuedMessage message, string error, ClockReading now)
    {
        Invariant.Holds(!_running.Contains(message), "an attempt is counted after it has ended");
        var attempts = Counted(Of(message), now);
        _messages[message.Place] = attempts with
        {
            State = AttemptState.Failed,
            Outputs = message.Outputs.Attempts,
            OutputsDigest = message.Outputs.Digest,
            Error = FailureText.Shorten(error),
        };
        _suspects.Remove(message);
        _unproven.Remove(message);
        (IsChanged, _hasFailedAgain) = (IsChanged || attempts.Count == 1, true);
        return _settings.DelayAfter(attempts.Count);
    }

    /// <summary>Records a message that could not be tried, so that an operator can find it.
    /// </summary>
    public void Postpone(QueuedMessage message, TimeSpan delay, string error, ClockReading now)
    {
        var attempts = Of(message);
        _messages[message.Place] = attempts with
        {
            Since = attempts.HasFailed ? attempts.Since : now.UnixMilliseconds,
            RetryAt = now.UnixMilliseconds + Milliseconds(delay),
            Error = FailureText.Shorten(error) ?? attempts.Error,
        };
        _hasFailedAgain = true;
    }

    /// <summary>Called after a reset, which gives every message all its attempts again.</summary>
    public void ForgetAttempts()
    {
        IsChanged |= _messages.Count > 0;
        _messages.Clear();
    }

    /// <summary>Returns the record that the state should have; maybe the one it has.</summary>
    public BucketRecord Write(GroupState state, bool isHeld)
    {
        // After a partition, the record of the other side may have replaced this worker's.
        // An erased message becomes progress without an attempt, and its error must not remain.
        var current = state.Records.All[_bucket];
        if (!IsChanged && !_hasFailedAgain && current == _written && current.IsHeld == isHeld
            && !current.Attempts.Any(message => state.IsOver(_bucket, message)))
        {
            return current;
        }

        var all = _messages.Where(each => !state.IsOver(_bucket, each.Value)).ToDictionary();
        foreach (var message in _running)
        {
            all[message.Place] = message == _alone
                ? Of(message) with { State = AttemptState.Running }
                : Suspected(Of(message));
        }

        (IsChanged, _hasFailedAgain) = (false, false);
        return _written = new(current.Version + 1)
        {
            IsHeld = isHeld,

            // Workers that live only briefly would otherwise never end a probation.
            IsOnProbation = IsOnProbation && (isHeld || _batches == 0),
            Suspects = _unnamedSuspects,
            RetryAt = all.Count == 0 ? 0 : all.Values.Max(message => message.RetryAt),
            Attempts =
            [
                .. FailureText.Limit(all.Values
                    .OrderByDescending(message => message.State == AttemptState.Running)
                    .ThenByDescending(message => message.Count)
                    .ThenBy(message => (message.Log, message.Slot))
                    .Take(BucketRecord.MessagesMax)),
            ],
        };
    }

    private static long Milliseconds(TimeSpan time) => (long)time.TotalMilliseconds;

    private static MessageAttempts Suspected(MessageAttempts message) =>
        message.State == AttemptState.Failed
            ? message with { State = AttemptState.Suspected }
            : message;

    /// <summary>Adds an attempt that has just ended without success.</summary>
    private MessageAttempts Counted(MessageAttempts message, ClockReading now) => message with
    {
        Count = message.Count + 1,
        Since = message.HasFailed ? message.Since : now.UnixMilliseconds,
        RetryAt = now.UnixMilliseconds + Milliseconds(_settings.DelayAfter(message.Count + 1)),
    };
}
