namespace Gossip.Actors.Protocol.Peers.Scoring;

/// <summary>
/// Score that halves after each half-life, without a timer. Source: GossipSub v1.1 decays each of
/// its counters by a factor per interval; this is the same without the interval.
/// </summary>
internal sealed class DecayingScore(TimeSpan halfLife)
{
    private double _points;
    private TimeSpan _at;

    public double At(TimeSpan now) => _points * Math.Pow(0.5, (now - _at) / halfLife);

    /// <summary>Adds points up to a maximum, so that the score decays in foreseeable time.
    /// </summary>
    public void Add(double points, double max, TimeSpan now) =>
        (_points, _at) = (Math.Clamp(At(now) + points, 0, max), now);

    /// <summary>Returns the time in which the points decay to <paramref name="left"/>.</summary>
    public static TimeSpan Until(double left, double points, TimeSpan halfLife) =>
        halfLife * Math.Max(0, Math.Log2(points / left));
}
