namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Judges by silence whether a peer is still there. Without a hello the session ends after the
/// handshake timeout; a peer that falls silent later is sent a ping first. Fixed timeouts and no
/// estimate: TCP already hides loss, and a wrong "dead" costs one redial. No other node is told.
/// </summary>
internal sealed class Liveness(GossipTimeoutOptions times)
{
    private TimeSpan _opened;
    private TimeSpan _heard;
    private TimeSpan _due;

    public void Open(TimeSpan now) => (_opened, _heard, _due) = (now, now, now);

    public void Hear(TimeSpan now) => _heard = now;

    /// <summary>Returns the time until the next check: when a ping is due, or an end.</summary>
    public TimeSpan Wait(TimeSpan now, bool isGreeting)
    {
        var silence = now - _heard;
        var wait = isGreeting ? _opened + times.HandshakeTimeout - now
            : silence < times.PingInterval ? times.PingInterval - silence
            : times.IdleTimeout - silence;
        wait = wait < times.PingInterval ? wait : times.PingInterval;
        _due = now + wait;
        return wait;
    }

    public TimeSpan SinceOpened(TimeSpan now) => now - _opened;

    public Verdict Judge(TimeSpan now, bool isGreeting)
    {
        if (LocalHealth.WasHeldUp(_due, now))
        {
            Open(now);
        }

        var silence = now - _heard;
        return isGreeting
            ? now - _opened >= times.HandshakeTimeout
                ? new Verdict.Dead("no hello within the handshake timeout")
                : new Verdict.Alive()
            : silence >= times.IdleTimeout
                ? new Verdict.Dead($"no response for {silence.TotalSeconds:0} s")
            : silence >= times.PingInterval ? new Verdict.Silent()
            : new Verdict.Alive();
    }

    /// <summary>Result of a check.</summary>
    public abstract record Verdict
    {
        private Verdict()
        {
        }

        public sealed record Alive : Verdict;

        /// <summary>The peer is to be sent a ping.</summary>
        public sealed record Silent : Verdict;

        /// <summary>The session is to be ended.</summary>
        public sealed record Dead(string Reason) : Verdict;
    }
}
