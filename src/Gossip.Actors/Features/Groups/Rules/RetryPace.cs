namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Limits the retries of one worker, so that thousands of failing messages neither flood a service
/// that is down nor take the handlers from the other messages. Retries that succeed are not
/// limited, so the worker catches up at full speed after an outage.
/// </summary>
/// <param name="handlers">The number of handlers that can run at once.</param>
internal sealed class RetryPace(int handlers)
{
    /// <summary>Keeps the default delays for up to 3,000 failing messages.</summary>
    public const int FailuresPerSecondMax = 50;

    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = Burst / FailuresPerSecondMax;

    /// <summary>The time up to which the allowance is used.</summary>
    private TimeSpan _usedUntil;
    private TimeSpan _yieldUntil;
    private bool _hasLastFailed = true;

    /// <summary>Returns the earliest time for the next retry.</summary>
    /// <param name="busyHandlers">The handlers that are running retries.</param>
    /// <param name="hasOtherWork">Whether a message waits for its first attempt.</param>
    public TimeSpan NextAt(int busyHandlers, bool hasOtherWork)
    {
        var allowed = _usedUntil - Burst + Interval;
        return !_hasLastFailed ? allowed
            : busyHandlers >= Math.Max(1, handlers / 2) ? TimeSpan.MaxValue
            : hasOtherWork && _yieldUntil > allowed ? _yieldUntil
            : allowed;
    }

    /// <summary>A retry that could not wait for its turn leaves no debt for the others.</summary>
    public void Begin(TimeSpan now) => _usedUntil = TimeSpan.FromTicks(
        Math.Clamp(_usedUntil.Ticks, now.Ticks, (now + Burst - Interval).Ticks) + Interval.Ticks);

    /// <summary>After a failure, the other messages get as much time as it took.</summary>
    public void End(DeliveryOutcome outcome, TimeSpan duration, TimeSpan now)
    {
        if (outcome is DeliveryOutcome.Failed or DeliveryOutcome.Postponed)
        {
            (_hasLastFailed, _yieldUntil) = (true, now + duration);
            return;
        }

        _usedUntil -= Interval;
        _hasLastFailed &= outcome != DeliveryOutcome.Handled;
    }
}
