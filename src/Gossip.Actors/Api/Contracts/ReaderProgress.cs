namespace Gossip.Actors.Api.Contracts;

/// <summary>
/// How far one reader has come. The reader only records its place here and never reads a clock;
/// <c>ReaderWatch</c> samples it. A reader that retries after failures keeps one instance
/// for all attempts. Thread-safe.
/// </summary>
/// <param name="kind">The kind of the reader.</param>
/// <param name="name">Identifies it for operators. Without a name, it gets a number.</param>
internal sealed class ReaderProgress(ReaderKind kind, string? name = null) : IDisposable
{
    private readonly Lock _gate = new();
    private Snapshot _now;
    private (MessageOffset Start, MessageOffset Reached)? _lastRestart;
    private volatile bool _isDisposed;

    /// <summary>
    /// Longer than the default time for an acknowledgement, so that one lost client is no stall.
    /// With the takeover from a group's dead worker, it is still less than a minute.
    /// </summary>
    public static TimeSpan DefaultStuckAfter => TimeSpan.FromSeconds(45);

    /// <inheritdoc cref="SubscribeOptions.StuckAfter"/>
    public TimeSpan StuckAfter { get; set; } = DefaultStuckAfter;

    public ReaderKind Kind => kind;

    public string? Name => name;

    /// <summary>Ends the reader, even if the application never disposes of it.</summary>
    public CancellationToken Cancellation { get; init; }

    /// <summary>
    /// The reader of a pattern that this one is part of. Its steps count here too, because a topic
    /// that waits for its turn is not stuck.
    /// </summary>
    public ReaderProgress? MergedInto { get; init; }

    public bool HasEnded => _isDisposed || Cancellation.IsCancellationRequested;

    public Snapshot Now
    {
        get
        {
            var mergedSteps = MergedInto?.Now.Steps ?? 0;
            lock (_gate)
            {
                return _now with { Steps = _now.Steps + mergedSteps };
            }
        }
    }

    public static TimeSpan CheckStuckAfter(TimeSpan value) =>
        value > TimeSpan.Zero || value == Timeout.InfiniteTimeSpan
            ? value
            : throw new ArgumentOutOfRangeException(
                nameof(value), value, "StuckAfter must be positive or infinite.");

    /// <summary>
    /// Begins an attempt to read. A replay normally counts as progress. It does not if the last two
    /// attempts ended at the same place, because the reader is then failing in a loop.
    /// </summary>
    public void StartAt(MessageOffset start)
    {
        lock (_gate)
        {
            if (_lastRestart != (start, _now.Offset))
            {
                _lastRestart = (start, _now.Offset);
                _now = _now with { Offset = start };
            }
        }
    }

    /// <summary>Records that the reader has finished everything before a place.</summary>
    public void AdvanceTo(long position, int messages = 0)
    {
        lock (_gate)
        {
            if (_now.Offset.IsBefore(new(position, messages)))
            {
                _now = _now with { Offset = new(position, messages), Steps = _now.Steps + 1 };
            }
        }
    }

    /// <summary>Records progress among messages that the reader has already received.</summary>
    public void CountStep()
    {
        lock (_gate)
        {
            _now = _now with { Steps = _now.Steps + 1 };
        }
    }

    public void SetBlocked(MessagePosition? unreadable)
    {
        lock (_gate)
        {
            _now = _now with { BlockedAt = unreadable };
        }
    }

    public void Dispose() => _isDisposed = true;

    /// <param name="Offset">The place before the first message that is not finished.</param>
    /// <param name="Steps">A number that grows whenever the reader makes progress.</param>
    /// <param name="BlockedAt">The unreadable message at which the reader waits.</param>
    internal readonly record struct Snapshot(
        MessageOffset Offset, long Steps, MessagePosition? BlockedAt);
}
