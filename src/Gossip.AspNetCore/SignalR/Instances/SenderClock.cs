namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Translates readings of another instance's monotonic clock into this instance's time. A message
/// cannot arrive before it was sent, and an answer cannot be sent before its probe. The fastest
/// of each so far bound the offset of the clocks.
/// </summary>
internal sealed class SenderClock
{
    /// <summary>A message that is delayed by less counts as sent just now.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Covers the drift of the clocks where a slow link has used up the tolerance, so that a client
    /// never misses a message that was sent after it connected.
    /// </summary>
    private static readonly TimeSpan DriftMax = TimeSpan.FromMilliseconds(100);

    private TimeSpan _offsetMin;
    private TimeSpan _offsetMax;

    /// <summary>Whether the sender has answered a probe. Before that, any message may be old.
    /// </summary>
    public bool IsKnown { get; private set; }

    /// <summary>
    /// A slow answer makes old messages seem newer, and can hide that the sender's clock has stood
    /// still.
    /// </summary>
    public static bool IsSlow(TimeSpan roundTrip) => roundTrip >= Tolerance - DriftMax;

    /// <summary>Returns a time of this instance at which a message had surely been sent.</summary>
    public TimeSpan SentBy(TimeSpan reading) =>
        reading + Max(_offsetMin + Tolerance, _offsetMax + DriftMax);

    /// <summary>Returns a time of this instance at which it had surely not been sent yet.</summary>
    public TimeSpan SentAfter(TimeSpan reading) => reading + _offsetMin;

    public void NoteArrival(TimeSpan reading, TimeSpan now)
    {
        _offsetMax = Min(_offsetMax, now - reading);
        _offsetMin = Min(_offsetMin, _offsetMax);
    }

    public void NoteAnswer(TimeSpan reading, TimeSpan probedAt, TimeSpan now)
    {
        // If the answer seems older than the probe, the sender's clock has stood still or is slow.
        if (!IsKnown || reading + _offsetMax < probedAt)
        {
            _offsetMax = now - reading;
        }

        _offsetMin = IsKnown ? Max(_offsetMin, probedAt - reading) : probedAt - reading;
        IsKnown = true;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
