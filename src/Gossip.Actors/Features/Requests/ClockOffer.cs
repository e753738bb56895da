namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Lets a caller state a deadline on a responder's own clocks, so that the two nodes need not agree
/// on the time. The reading was taken before it arrived, so the deadline is early, never late.
/// </summary>
/// <param name="Reading">The responder's clocks when it made its offer.</param>
/// <param name="ReceivedAt">The caller's elapsed time when the offer arrived.</param>
internal readonly record struct ClockOffer(ClockReading Reading, TimeSpan ReceivedAt)
{
    /// <summary>
    /// Returns the time until a deadline. Both clocks count, because a suspend stops the monotonic
    /// one, and the wall clock can be set back.
    /// </summary>
    public static TimeSpan TimeUntil(ClockReading deadline, ClockReading now)
    {
        var milliseconds = Math.Min(
            (deadline.Elapsed - now.Elapsed).TotalMilliseconds,
            deadline.UnixMilliseconds - now.UnixMilliseconds);
        return TimeSpan.FromMilliseconds(
            Math.Clamp(milliseconds, 0, GossipRequestOptions.TimeoutMax.TotalMilliseconds));
    }

    /// <summary>Converts a deadline in the caller's elapsed time.</summary>
    public ClockReading ToResponderTime(TimeSpan deadline)
    {
        var left = deadline - ReceivedAt;
        return new(Reading.Elapsed + left, Reading.UnixMilliseconds + (long)left.TotalMilliseconds);
    }
}
