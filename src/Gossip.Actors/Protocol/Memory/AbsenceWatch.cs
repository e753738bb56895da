namespace Gossip.Actors.Protocol.Memory;

/// <summary>
/// Notices that this node was cut off from a peer for longer than a memory topic keeps entries.
/// Whole logs may have come and gone in that time, so no gap shows what was missed.
/// </summary>
/// <param name="idleTimeout">How long a connection can be silent before it is closed.</param>
internal sealed class AbsenceWatch(TimeSpan idleTimeout)
{
    /// <summary>More peers than a node has connections. Strangers can use ever new keys.</summary>
    private const int AbsentMax = 4096;

    /// <summary>A busy machine can hold up an actor for less than this.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(2);

    private readonly Dictionary<Link, Did> _present = [];
    private readonly Dictionary<Did, TimeSpan> _absentSince = [];
    private TimeSpan? _aloneSince;
    private ClockReading? _lastStep;

    /// <summary>The time after the last step from which on this node counts as paused.</summary>
    private TimeSpan _pauseLength = PauseMin;
    private TimeSpan? _resumedAt;
    private TimeSpan _startedAt;

    /// <summary>The remembered members that have not shared the topic since it started.</summary>
    public HashSet<Did> Awaited { get; } = [];

    /// <summary>A topic must be woken this often, or it would seem to have been paused.</summary>
    public TimeSpan StepInterval => new(Math.Min(_pauseLength.Ticks / 4, idleTimeout.Ticks / 2));

    /// <summary>Since when each absent peer may have received nothing from this node.</summary>
    public IEnumerable<TimeSpan> AbsentSince => _absentSince.Values;

    /// <summary>Follows a signal, and returns whether it ends such an absence.</summary>
    public bool EndsAbsence(Signal signal, TimeSpan keep, ClockReading now)
    {
        var wasPaused = _present.Count > 0 && SinceLastStep(now) > _pauseLength;
        _resumedAt = wasPaused ? now.Elapsed : _resumedAt;
        _lastStep = now;
        _pauseLength = keep > PauseMin ? keep : PauseMin;
        switch (signal)
        {
            case Signal.Started:
                _startedAt = now.Elapsed;
                break;
            case Signal.Subscribed { IsSubscribed: true } peer:
                var wasAbsentSinceStart = Awaited.Remove(peer.Did)
                    && IsLong((peer.FirstContact ?? now.Elapsed) - _startedAt);
                var wasUnreached = peer.UnreachedSince is { } since
                    && IsLong(now.Elapsed - since) && IsLong(now.Elapsed - _startedAt);
                return now.Elapsed - Add(peer) > keep
                    || wasAbsentSinceStart || wasUnreached || wasPaused;
            case Signal.Subscribed peer:
                _present.Remove(peer.Link);
                break;
            case Signal.PeerDown down when _present.Remove(down.Link, out var peer):
                if (!down.IsLeaving && !_present.ContainsValue(peer))
                {
                    NoteAbsent(peer, now.Elapsed - idleTimeout);
                }

                break;
        }

        return wasPaused;
    }

    public bool IsPresent(Did peer) => _present.ContainsValue(peer);

    /// <summary>Whether a peer has vanished without announcing its end, and is not back.</summary>
    public bool IsAbsent(Did peer) => _absentSince.ContainsKey(peer);

    /// <summary>Whether a frame may have waited in a socket until its entries expired.</summary>
    public bool FollowsPause(ClockReading now) =>
        SinceLastStep(now) > _pauseLength || now.Elapsed - _resumedAt < idleTimeout;

    /// <summary>Returns since when this node was without the peer; null if it was not.</summary>
    private TimeSpan? Add(Signal.Subscribed peer)
    {
        var since = _absentSince.Remove(peer.Did, out var left) ? left : _aloneSince;
        _present[peer.Link] = peer.Did;
        _aloneSince = null;
        return since;
    }

    private bool IsLong(TimeSpan absence) => absence > _pauseLength && absence > idleTimeout;

    private void NoteAbsent(Did peer, TimeSpan since)
    {
        if (_absentSince.Count == AbsentMax)
        {
            _absentSince.Remove(_absentSince.MinBy(absent => absent.Value).Key);
        }

        _absentSince[peer] = since;
        _aloneSince = _present.Count == 0 ? since : null;
    }

    private TimeSpan SinceLastStep(ClockReading now) =>
        PauseHistory.MeasureGap(_lastStep ?? now, now);
}
