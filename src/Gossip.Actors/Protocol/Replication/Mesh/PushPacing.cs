using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// Lets this node's entries share a push while it writes them in quick succession. A push costs
/// each peer a wake-up, a commit and a disk flush, which together take several times as long as
/// verifying one more entry. Receipts do not wait for it. While publishes wait for peers, those
/// that acknowledge first get each entry at once, and only the others get shared pushes.
/// </summary>
internal sealed class PushPacing(TopicId topic, TimeSpan delay, Lanes lanes)
{
    /// <summary>Commits that may exceed the rate, so that a short burst never waits.</summary>
    public const int Burst = 16;

    /// <summary>
    /// After so many waits in a row that collected nothing, the publisher probably waits for a
    /// peer's reply before it continues. A single one may only be a pause of the process.
    /// </summary>
    public const int IdleWaitsMax = 3;

    /// <summary>Commits that are then pushed immediately, so that such waits cost little.</summary>
    public const int PauseCommits = 256;

    /// <summary>At this size, the cost of a push is small beside the cost of its bytes.</summary>
    public const int BytesMax = 64 * 1024;

    /// <summary>Above this rate, entries wait however short the delay is.</summary>
    private const int CommitsPerSecondMax = 250;

    /// <summary>At a lower rate, most waits would end before the next commit.</summary>
    private const double CommitsPerWaitMin = 1.25;

    private readonly TokenBucket _commits = new(
        (long)Math.Clamp(CommitsPerWaitMin / delay.TotalSeconds, 1, CommitsPerSecondMax), Burst);

    private readonly List<Entry> _held = [];

    /// <summary>The peers that have already been sent the entries that wait.</summary>
    private ImmutableArray<Did> _preferred = [];

    private long _heldBytes;
    private TimeSpan _due;
    private TimeSpan _lastCommit;
    private TimeSpan _busyUntil;
    private TimeSpan _awaitedUntil;
    private int _idleWaits;
    private int _pause;

    /// <summary>Set if a caller waits for the answer to each entry, so that none may be held.
    /// </summary>
    public bool IsImmediate { get; init; }

    /// <summary>Pushes the entries that a commit wrote, now or after a wait.</summary>
    /// <param name="written">The entries, which may be none.</param>
    /// <param name="mayWait">False if peers must learn of the commit immediately.</param>
    /// <param name="now">The current time.</param>
    /// <param name="outbox">Receives the pushes, and the timer that ends a wait.</param>
    public void Push(Entry[] written, bool mayWait, TimeSpan now, Outbox outbox)
    {
        var isAwaited = now < _awaitedUntil;
        if (!_preferred.IsEmpty && isAwaited)
        {
            lanes.PushOwn(written, _preferred.Contains, outbox);
        }
        else if (!_preferred.IsEmpty)
        {
            Prefer([], outbox);
        }

        // A clock that stands still, as in an application's test, would never end the wait.
        var isFrozen = now == _lastCommit;
        var isBusy = written.Length > 0 && !isFrozen && CountCommit(now);
        var isWaiting = _held.Count > 0;
        _held.AddRange(written);
        _heldBytes += written.Sum(entry => (long)entry.Size);
        if (!mayWait || IsImmediate || isFrozen || _heldBytes >= BytesMax
            || (isAwaited && _preferred.IsEmpty) || !(isWaiting || isBusy))
        {
            Flush(outbox);
        }
        else if (isWaiting)
        {
            FlushIfDue(now, outbox);
        }
        else
        {
            _due = now + delay;
            outbox.After(delay, new Signal.PushDue(topic));
        }
    }

    /// <summary>Pushes the entries that wait, if their time is over.</summary>
    public void FlushIfDue(TimeSpan now, Outbox outbox)
    {
        if (_held.Count == 0 || now < _due)
        {
            return;
        }

        _idleWaits = _held.Count == 1 ? _idleWaits + 1 : 0;
        if (_idleWaits == IdleWaitsMax)
        {
            (_idleWaits, _pause) = (0, PauseCommits);
        }

        Flush(outbox);
    }

    /// <summary>Records that a publish waits for peers, which all get its entry at once.</summary>
    public void Await(TimeSpan now, Outbox outbox)
    {
        _awaitedUntil = now + AuthorHeads.AwaitedTime;
        Prefer([], outbox);
    }

    /// <summary>Chooses the peers that get each entry at once while publishes wait.</summary>
    public void Prefer(ImmutableArray<Did> peers, Outbox outbox)
    {
        Flush(outbox);
        _preferred = peers;
    }

    /// <summary>Pushes the entries that wait.</summary>
    public void Flush(Outbox outbox)
    {
        if (_held.Count > 0)
        {
            lanes.PushOwn([.. _held], peer => !_preferred.Contains(peer), outbox);
            _held.Clear();
            _heldBytes = 0;
        }
    }

    /// <summary>Counts a commit, and returns whether its entries should wait for more.</summary>
    private bool CountCommit(TimeSpan now)
    {
        var isPaused = _pause > 0;
        (_lastCommit, _pause) = (now, isPaused ? _pause - 1 : 0);
        _busyUntil = _commits.Take(1, now) == 0 ? now + delay : _busyUntil;
        return now < _busyUntil && !isPaused;
    }
}
