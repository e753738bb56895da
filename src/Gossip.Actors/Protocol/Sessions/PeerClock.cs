namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Estimates how far a peer's wall clock is from this node's. Both sides send their time in the
/// hello, and again in a ping and its pong when either clock is set or may have drifted. The
/// estimate is too low by the time that the message took. The times are uncorrected, because a node
/// that repeated the time of others would count as a further witness of it.
/// </summary>
internal sealed class PeerClock
{
    /// <summary>A smaller step is within the error of the estimate.</summary>
    private const long StepMillisecondsMin = 1000;

    /// <summary>A clock drifts by far less than a second in this time.</summary>
    private static readonly TimeSpan SampleLifetime = TimeSpan.FromMinutes(10);

    /// <summary>A sample is also wrong if its message waited while this node was paused.</summary>
    private static readonly TimeSpan SuspectSampleLifetime = TimeSpan.FromSeconds(5);

    /// <summary>The origin of the wall clock when the time was last sent.</summary>
    private long _sentOrigin;

    /// <summary>The token of the last ping with a time, until its pong arrives.</summary>
    private ulong? _unanswered;

    /// <summary>Whether the sample disagrees with this node, and no other has confirmed it.
    /// </summary>
    private bool _isSuspect;

    /// <summary>Null if the peer has sent no time.</summary>
    public ClockSample? Sample { get; private set; }

    private TimeSpan Lifetime => _isSuspect ? SuspectSampleLifetime : SampleLifetime;

    /// <summary>Returns the time for a message to the peer.</summary>
    public long Send(ClockReading now)
    {
        _sentOrigin = ClockJudge.OriginOf(now.Uncorrected);
        return now.Uncorrected.UnixMilliseconds;
    }

    /// <summary>Takes the time in a message of the peer; 0 if it has none.</summary>
    public void Receive(long time, ClockReading now)
    {
        if (time > 0)
        {
            var offset = time - now.Uncorrected.UnixMilliseconds;
            var origin = ClockJudge.OriginOf(now.Uncorrected) + offset;
            var isConfirmed = Math.Abs(origin - (Sample?.Origin ?? 0)) < StepMillisecondsMin;
            _isSuspect = !isConfirmed && !ClockJudge.Agree(offset, 0);
            Sample = new(offset, origin, now.Elapsed);
        }
    }

    /// <summary>Takes a pong. Only that of the last ping shows that no time is delayed.</summary>
    public void Receive(GossipMessage.Pong pong, ClockReading now)
    {
        Receive(pong.Time, now);
        _unanswered = pong.Token == _unanswered ? null : _unanswered;
    }

    /// <summary>
    /// Whether a ping should carry the time: this node's clock was set, the sample is old, or the
    /// last such ping is still waiting behind other data, which makes its time too old.
    /// </summary>
    public bool IsOutdated(ClockReading now) => _unanswered is not null
        || (Sample is { } sample
            && (Math.Abs(ClockJudge.OriginOf(now.Uncorrected) - _sentOrigin) >= StepMillisecondsMin
                || now.Elapsed - sample.At >= Lifetime));

    public GossipMessage.Ping Ping(ulong token, ClockReading now)
    {
        _unanswered = token;
        return new(token) { Time = Send(now) };
    }
}
