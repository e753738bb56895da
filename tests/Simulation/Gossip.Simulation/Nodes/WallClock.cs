namespace Gossip.Simulation;

/// <summary>
/// What does one node's wall clock show? Wrong by its own amount, and it may jump either way;
/// the monotonic time of its timers goes on undisturbed.
/// </summary>
internal sealed class WallClock(Cluster cluster)
{
    private TimeSpan _skew;
    private bool _hasStarted;

    /// <summary>It showed a later time before.</summary>
    public bool HasGoneBack { get; private set; }

    public long UnixMilliseconds =>
        cluster.Epoch + (long)(cluster.Time.Now + _skew).TotalMilliseconds;

    /// <summary>
    /// Makes the clock wrong by up to an hour. A restart never sets it back, because the node would
    /// then begin a new log, and a restored one could not fork the old one.
    /// </summary>
    public void Skew()
    {
        var drawn = TimeSpan.FromHours((2 * cluster.Draw.Random.NextDouble()) - 1);
        _skew = _hasStarted && _skew > drawn ? _skew : drawn;
        _hasStarted = true;
    }

    public void Jump(TimeSpan by)
    {
        _skew += by;
        HasGoneBack |= by < TimeSpan.Zero;
        cluster.Sometimes.Reach(by < TimeSpan.Zero ? Rarity.ClockWentBack : Rarity.ClockJumped);
    }
}
