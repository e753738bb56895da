namespace Gossip.Actors.Protocol;

/// <summary>
/// Lets pushed entries wait a moment for more, while they arrive faster than they are committed. A
/// commit costs about as much as all other work for an entry, and their author does not wait for
/// it. Nothing waits in a quiet topic, or while a peer waits for acknowledgements.
/// </summary>
internal sealed class CommitPacing(TopicId topic)
{
    /// <summary>The wait: several entries arrive in it, and it is about one disk flush.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(2);

    /// <summary>A topic is busy with so many pushes in that time: 400 a second.</summary>
    private const int BusyPushes = 16;

    private static readonly TimeSpan BusyTime = TimeSpan.FromMilliseconds(40);

    /// <summary>Pushes during a wait that make the next wait worthwhile too.</summary>
    private const int GainMin = 2;

    /// <summary>A commit of this size is large enough, and its peers need their credit.</summary>
    private const int BytesMax = 128 * 1024;

    private int _pushes;
    private TimeSpan _countedSince;
    private TimeSpan _busyUntil;
    private TimeSpan _awaitedUntil;

    /// <summary>Pushes since the current wait began; null if there is no wait.</summary>
    private int? _gain;
    private bool _hasGained;

    /// <summary>Takes any signal of the topic.</summary>
    public void Hear(Signal signal, TimeSpan now)
    {
        if (signal is Signal.PeerAwaitsAcks)
        {
            _awaitedUntil = now + AuthorHeads.AwaitedTime;
        }
        else if (IsPush(signal))
        {
            _gain++;
            CountPush(now);
        }
    }

    /// <summary>
    /// Decides whether the next commit waits. A wait begins with entries that arrived during the
    /// previous commit, which shows that nobody waited for that one. Any signal other than a push
    /// ends it, and so does its timer.
    /// </summary>
    public bool Delays(
        Signal signal, PendingCommit next, bool hasOwnEntries, TimeSpan now, Outbox outbox)
    {
        if (next.Entries.Count == 0)
        {
            _gain = null;
            return false;
        }

        var delays = now < _busyUntil && now >= _awaitedUntil && !hasOwnEntries
            && (signal is Signal.Stored || (IsPush(signal) && (_gain is not null || _hasGained)))
            && next.Credits.Sum(credit => (long)credit.Bytes) < BytesMax;
        if (!delays)
        {
            (_hasGained, _gain) = (_gain >= GainMin, null);
        }
        else if (_gain is null)
        {
            _gain = 0;
            outbox.After(Delay, new Signal.PullDue(topic));
        }

        return delays;
    }

    private static bool IsPush(Signal signal) =>
        signal is Signal.Received { Message: GossipMessage.Announcement };

    private void CountPush(TimeSpan now)
    {
        if (++_pushes == BusyPushes)
        {
            // A clock that stands still, as in a test, would never end the wait.
            var isBusy = now > _countedSince && now - _countedSince < BusyTime;
            (_pushes, _countedSince, _busyUntil) = (0, now, isBusy ? now + BusyTime : default);
        }
    }
}
