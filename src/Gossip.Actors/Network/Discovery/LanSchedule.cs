namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// Decides when a node sends on a link without being asked. It announces itself twice, and asks for
/// other nodes at intervals that double. Source: RFC 6762, sections 5.2 and 8.3.
/// </summary>
internal sealed class LanSchedule
{
    private const int Announcements = 2;

    private static readonly TimeSpan IntervalMax = TimeSpan.FromHours(1);

    private TimeSpan _interval = TimeSpan.FromSeconds(1);
    private TimeSpan _next = TimeSpan.MinValue;
    private int _turns;

    public (bool Announces, bool Asks) Take(TimeSpan now)
    {
        if (now < _next)
        {
            return (false, false);
        }

        _next = now + _interval;
        _interval = Backoff.Next(_interval, IntervalMax);
        return (++_turns <= Announcements, true);
    }
}
