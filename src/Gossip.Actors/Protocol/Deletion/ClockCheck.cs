namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Decides whether the wall clock may make entries old: only after it has run evenly for a minute,
/// and the store knows by how much it was wrong before. So no single reading expires anything.
/// </summary>
internal sealed class ClockCheck(TimeSpan grace)
{
    /// <summary>
    /// A time server corrects a clock within a minute of a start, and by less while it runs.
    /// </summary>
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private ClockReading? _last;
    private TimeSpan _evenSince;
    private TimeSpan _followedAt;
    private bool _isFollowed;
    private bool _hasJumped;

    public bool IsBelieved { get; private set; }

    /// <summary>
    /// Returns the reading that the store has to record: the first, one after a leap, and a regular
    /// one, which shows how long a killed node had run. Null otherwise.
    /// </summary>
    public Effect.FollowClock? Read(ClockReading now)
    {
        var last = _last ?? now;
        var leapt = HasJumped(last, now);
        if (leapt || _last is null)
        {
            (_evenSince, _isFollowed) = (now.Elapsed, false);
        }

        _last = now;
        _hasJumped |= leapt;
        IsBelieved = _isFollowed && now.Elapsed - _evenSince >= Minute;
        if (_isFollowed && now.Elapsed - _followedAt < grace / 8)
        {
            return null;
        }

        _followedAt = now.Elapsed;
        return new(now.UnixMilliseconds, leapt ? Minute : grace)
        {
            Expected = leapt ? ExpectedAt(last, now) : null,
        };
    }

    public void Follow() => _isFollowed = true;

    /// <summary>Until the clock is believed, only the time in which it ran evenly counts.</summary>
    public SweepClock At(ClockReading now) => HasJumped(_last ?? now, now)
        ? new(now, 0, HasJumped: true)
        : new(
            now,
            IsBelieved ? long.MaxValue : (long)(now.Elapsed - _evenSince).TotalMilliseconds,
            _hasJumped);

    public static bool HasJumped(ClockReading before, ClockReading now) =>
        Math.Abs(now.UnixMilliseconds - ExpectedAt(before, now)) > Minute.TotalMilliseconds;

    private static long ExpectedAt(ClockReading before, ClockReading now) =>
        before.UnixMilliseconds + (long)(now.Elapsed - before.Elapsed).TotalMilliseconds;
}
