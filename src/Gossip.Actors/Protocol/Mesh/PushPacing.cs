namespace Gossip.Actors.Protocol;

/// <summary>
/// Lets this node's entries share a push while it writes them in quick succession. A push costs
/// each peer a wake-up, a commit and a disk flush, which together take several times as long as
/// verifying one more entry. The entries are already durable here, and their receipts do not wait.
/// </summary>
internal sealed class PushPacing(TopicId topic, TimeSpan delay)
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

    /// <summary>Below this rate, a wait of a few milliseconds would collect little.</summary>
    private const int CommitsPerSecond = 250;

    private readonly TokenBucket _commits = new(CommitsPerSecond, Burst);
    private readonly List<Entry> _held = [];
    private long _heldBytes;
    private TimeSpan _due;
    private TimeSpan _lastCommit;
    private TimeSpan _busyUntil;
    private TimeSpan _awaitedUntil;
    private int _idleWaits;
    private int _pause;

    /// <summary>Takes the entries that a commit wrote, and returns those to push now.</summary>
    /// <param name="written">The entries, which may be none.</param>
    /// <param name="mayWait">False if peers must learn of the commit immediately.</param>
    /// <param name="now">The current time.</param>
    /// <param name="outbox">Receives the timer that ends a wait.</param>
    public Entry[] Pass(Entry[] written, bool mayWait, TimeSpan now, Outbox outbox)
    {
        // A clock that stands still, as in an application's test, would never end the wait.
        var isFrozen = now == _lastCommit;
        var isBusy = written.Length > 0 && !isFrozen && CountCommit(now);
        var isWaiting = _held.Count > 0;
        _held.AddRange(written);
        _heldBytes += written.Sum(entry => (long)entry.Size);
        if (!mayWait || isFrozen || _heldBytes >= BytesMax || now < _awaitedUntil)
        {
            return TakeAll();
        }

        if (isWaiting)
        {
            return TakeDue(now);
        }

        if (!isBusy)
        {
            return TakeAll();
        }

        _due = now + delay;
        outbox.After(delay, new Signal.PushDue(topic));
        return [];
    }

    /// <summary>Returns the entries that wait, if their time is over.</summary>
    public Entry[] TakeDue(TimeSpan now)
    {
        if (_held.Count == 0 || now < _due)
        {
            return [];
        }

        _idleWaits = _held.Count == 1 ? _idleWaits + 1 : 0;
        if (_idleWaits == IdleWaitsMax)
        {
            (_idleWaits, _pause) = (0, PauseCommits);
        }

        return TakeAll();
    }

    /// <summary>Records that a publish waits for peers, and returns the entries that wait.
    /// </summary>
    public Entry[] Await(TimeSpan now)
    {
        _awaitedUntil = now + AuthorHeads.AwaitedTime;
        return TakeAll();
    }

    /// <summary>Returns the entries that wait.</summary>
    public Entry[] TakeAll()
    {
        Entry[] entries = [.. _held];
        _held.Clear();
        _heldBytes = 0;
        return entries;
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
