namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Decides whether arriving bytes count as progress. The floor is 512 bytes per second, so that
/// several peers can share a link of 32 kbit/s. Pings and idle rounds stay below it, and so does a
/// peer that sends a byte now and then to keep a deadline from passing.
/// </summary>
internal sealed class RateFloor
{
    /// <summary>Bytes that make one step of progress.</summary>
    public const int StepBytes = 2048;

    /// <summary>Time within which these bytes have to arrive.</summary>
    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(4);

    private TimeSpan _began;
    private long _bytes;

    /// <summary>Counts bytes that arrived, and returns whether they complete a step.</summary>
    public bool Add(int bytes, TimeSpan now)
    {
        if (_bytes == 0 || now - _began > StepTime)
        {
            (_began, _bytes) = (now, 0);
        }

        _bytes += bytes;
        if (_bytes < StepBytes)
        {
            return false;
        }

        _bytes = 0;
        return true;
    }
}
