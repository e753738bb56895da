namespace Gossip.Actors.Protocol;

/// <summary>
/// Estimates how far a peer's wall clock is from this node's, for people. Both sides send their
/// time in the hello, and again in a ping and its pong when either clock is set. The estimate is
/// too low by the time that the message took.
/// </summary>
internal sealed class PeerClock
{
    /// <summary>A smaller step is within the error of the estimate.</summary>
    private const long StepMillisecondsMin = 1000;

    /// <summary>The wall clock minus the monotonic clock, when the time was last sent.</summary>
    private long _sentBase;

    /// <summary>The token of the last ping with a time, until its pong arrives.</summary>
    private ulong? _unanswered;

    /// <summary>Milliseconds by which the peer is ahead; null if it has sent no time.</summary>
    public long? Offset { get; private set; }

    /// <summary>Returns the time for a message to the peer.</summary>
    public long Send(ClockReading now)
    {
        _sentBase = BaseOf(now);
        return now.UnixMilliseconds;
    }

    /// <summary>Takes the time in a message of the peer; 0 if it has none.</summary>
    public void Receive(long time, ClockReading now) =>
        Offset = time > 0 ? time - now.UnixMilliseconds : Offset;

    /// <summary>Takes a pong. Only that of the last ping shows that no time is delayed.</summary>
    public void Receive(GossipMessage.Pong pong, ClockReading now)
    {
        Receive(pong.Time, now);
        _unanswered = pong.Token == _unanswered ? null : _unanswered;
    }

    /// <summary>
    /// Whether a ping should carry the time: this node's clock was set, or the last such ping is
    /// still waiting behind other data, which makes its time too old.
    /// </summary>
    public bool IsOutdated(ClockReading now) => _unanswered is not null
        || (Offset is not null && Math.Abs(BaseOf(now) - _sentBase) >= StepMillisecondsMin);

    public GossipMessage.Ping Ping(ulong token, ClockReading now)
    {
        _unanswered = token;
        return new(token) { Time = Send(now) };
    }

    private static long BaseOf(ClockReading now) =>
        now.UnixMilliseconds - (long)now.Elapsed.TotalMilliseconds;
}
