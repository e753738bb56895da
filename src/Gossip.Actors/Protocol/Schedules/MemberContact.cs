using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>Since when a node has been in touch with its cluster members, or out of touch.
/// </summary>
/// <remarks>It is immutable, so that it can be read while sessions begin and end.</remarks>
internal sealed record MemberContact
{
    /// <summary>How often <see cref="At"/> must be called.</summary>
    public static readonly TimeSpan BeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>After a longer gap between two beats, the process has been paused.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(3);

    /// <summary>The member on each link, and when it connected.</summary>
    public ImmutableDictionary<Link, (Did Member, TimeSpan Since)> Links { get; private init; } =
        [];

    /// <summary>When the node started, or when its last pause ended; see <see cref="Resume"/>.
    /// </summary>
    public TimeSpan ResumedAt { get; private init; }

    /// <summary>When a member last vanished without announcing its end.</summary>
    public TimeSpan LostAt { get; private init; }

    /// <summary>When a member last announced its end.</summary>
    public TimeSpan StoppedAt { get; private init; }

    /// <summary>Whether any member has been connected in this run.</summary>
    public bool HasMetMember { get; private init; }

    private ClockReading? LastBeat { get; init; }

    /// <summary>A machine that sleeps stops only the monotonic clock.</summary>
    public MemberContact At(ClockReading now)
    {
        var wasPaused = LastBeat is not { } last || now.Elapsed - last.Elapsed > PauseMin
            || now.UnixMilliseconds - last.UnixMilliseconds > PauseMin.TotalMilliseconds;
        return this with { LastBeat = now, ResumedAt = wasPaused ? Resume(now) : ResumedAt };
    }

    public MemberContact After(Signal signal, TimeSpan now) => signal switch
    {
        Signal.PeerUp(var link, { IsMember: true } peer) when !Links.ContainsKey(link) =>
            this with { Links = Links.Add(link, (peer.Did, now)), HasMetMember = true },
        Signal.PeerDown { IsLeaving: true, Link: var link } when Links.ContainsKey(link) =>
            this with { Links = Links.Remove(link), StoppedAt = now },
        Signal.PeerDown(var link, _) when Links.ContainsKey(link) =>
            this with { Links = Links.Remove(link), LostAt = now },
        _ => this,
    };

    /// <summary>
    /// A node that has had no contact since its last pause keeps the time that it has run since
    /// then. Otherwise, frequent pauses would make it wait for ever.
    /// </summary>
    private TimeSpan Resume(ClockReading now)
    {
        if (LastBeat is not { } last || !Links.IsEmpty || LostAt > ResumedAt
            || StoppedAt > ResumedAt)
        {
            return now.Elapsed;
        }

        var lost = now.Elapsed - last.Elapsed - PauseMin;
        return lost > TimeSpan.Zero ? ResumedAt + lost : ResumedAt;
    }
}
