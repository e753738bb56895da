namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// Measures how long a node has delivered nothing although a member has shown more.
/// <see cref="MemberCopy.LacksSince"/> starts again whenever the connection or the topic's actor on
/// either side does, so it misses a fault that keeps causing such restarts.
/// </summary>
internal sealed class StandstillTimer
{
    /// <summary>Long enough for a restart with its backoff, and the next round.</summary>
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromSeconds(30);

    /// <summary>When each member was first and last known to have more.</summary>
    private readonly Dictionary<Did, (TimeSpan First, TimeSpan Last)> _ahead = [];

    private long _position;

    /// <summary>The longest such time for any member that is connected now.</summary>
    public TimeSpan Duration { get; private set; }

    public void Update(TopicObservation seen, TimeSpan now)
    {
        foreach (var (did, (_, last)) in _ahead)
        {
            if (seen.Position != _position || now - last > ForgetAfter)
            {
                _ahead.Remove(did);
            }
        }

        _position = seen.Position;
        Duration = TimeSpan.Zero;
        foreach (var member in seen.MembersAndSeats)
        {
            if (member.LacksSince is not null)
            {
                var since = _ahead.TryGetValue(member.Did, out var known) ? known.First : now;
                _ahead[member.Did] = (since, now);
            }
            else if (member.FetchedAsOf is not null)
            {
                _ahead.Remove(member.Did);
            }

            var (first, last) = _ahead.GetValueOrDefault(member.Did);
            Duration = last - first > Duration ? last - first : Duration;
        }
    }
}
