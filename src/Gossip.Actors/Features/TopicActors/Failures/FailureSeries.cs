namespace Gossip.Actors.Features.TopicActors.Failures;

/// <summary>
/// Counts the consecutive failures of a topic actor at one place, and decides what follows each.
/// </summary>
/// <param name="options">The actor's policy and delays.</param>
/// <param name="failuresMax">The number of failures after which the actor is parked.</param>
internal sealed class FailureSeries(TopicActorOptions options, int failuresMax)
{
    /// <summary>
    /// Each retry of an actor without snapshots replays the whole topic with its side effects, so
    /// the retries end. With the default delays, this many take three minutes.
    /// </summary>
    public const int FullReplaysMax = 10;

    private (long? Position, int? Index) _place;
    private TimeSpan _since;
    private TimeSpan? _longDelay;
    private int _count;

    /// <summary>The failures that led to parking, without the later retries.</summary>
    public int Failures => Math.Min(_count, failuresMax);

    /// <summary>The automatic retries that have failed since the actor was parked.</summary>
    public int Retries => _count - Failures;

    /// <summary>The time until the next retry.</summary>
    public TimeSpan Delay =>
        _longDelay ?? Backoff.Delay(options.RetryDelay, Retries, options.MaxRetryDelay);

    public void Reset() => _count = 0;

    /// <param name="fault">The failure.</param>
    /// <param name="hasSnapshots">Whether a retry starts from a saved position.</param>
    /// <param name="now">The reading of a monotonic clock.</param>
    public Reaction After(TopicActorFault fault, bool hasSnapshots, TimeSpan now)
    {
        if (_count == 0 || _place != (fault.Position, fault.Index))
        {
            (_place, _since, _count) = ((fault.Position, fault.Index), now, 0);
        }

        _count++;
        var policy = options.OnFailure;

        // A message that succeeded before is part of the state, and is not to blame. Nor is one
        // that meets a lack of memory, which only an operator may skip.
        var mayGiveUp = fault is { Entry: not null, WasReplaying: false }
            && fault.InnerException?.GetBaseException() is not OutOfMemoryException
            && policy.GivesUpAfter is not null;
        var passed = now - _since;
        var isOver = passed >= policy.GivesUpAfter
            || (policy.HasDefaultTime
                && PermanentFailureException.FindIn(fault.InnerException) is not null);
        var hasReplayedOften =
            !hasSnapshots && fault.Position is not null && Retries >= FullReplaysMax;

        // Twelve hours of short delays would repeat the side effects more than a thousand times.
        _longDelay = hasReplayedOften && mayGiveUp && policy.HasDefaultTime && !isOver
            ? new[] { passed, policy.GivesUpAfter!.Value - passed }.Min()
            : null;
        return fault.IsPermanent ? Reaction.Park
            : _count < failuresMax ? Reaction.Restart
            : mayGiveUp && isOver ? Reaction.GiveUp
            : policy.IsManual || (hasReplayedOften && !mayGiveUp) ? Reaction.Park
            : Reaction.ParkAndRetry;
    }

    public enum Reaction
    {
        /// <summary>Restarts the actor in a moment.</summary>
        Restart,

        /// <summary>Parks the actor, and restarts it after <see cref="Delay"/>.</summary>
        ParkAndRetry,

        /// <summary>Parks the actor until it is resumed.</summary>
        Park,

        /// <summary>Skips the message, after a copy to the dead-letter topic if there is one.
        /// </summary>
        GiveUp,
    }
}
