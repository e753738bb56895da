namespace Gossip.NodeSimulation;

/// <summary>
/// Decides which timers must fire and which must not. A timer is a row of the outbox or a schedule
/// of the nodes, and a later call with its key ends it, whichever way that call takes.
/// </summary>
internal sealed class TimerRules(HandlersFeature feature)
{
    /// <summary>A call that is stored this long before the due time comes in good time.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromSeconds(5);

    /// <summary>Nodes need this long after a fault to reconnect, and relays to take over.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(20);

    /// <summary>Calls are dated in milliseconds.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(2);

    private World World => feature.World;

    /// <summary>A deadline can be no better than the time that its node knew.</summary>
    public bool MustFire(HandlerEffect timer) =>
        timer.ClockErrors.Max() <= ClockBelief.Tolerance
        && FindRivals(timer).TrueForAll(rival => WinsOver(timer, rival));

    /// <summary>Judges a message when it first appears, given all calls that have set it.</summary>
    public void CheckFiring(List<HandlerEffect> timers)
    {
        if (timers.TrueForAll(timer => World.Now < timer.DueAt - Rounding)
            && !World.Accidents.Include(FaultKinds.Clock))
        {
            feature.Fail("timer-early", $"{timers[0]} fired before it was due.");
        }

        var endings = timers.ConvertAll(FindEnding);
        if (!endings.Contains(null) && (timers[^1], endings[^1]) is (var last, { } ending))
        {
            feature.Fail(
                $"ended-timer-fired.{WayOf(last)}-by-{WayOf(ending)}",
                $"{last} fired, although {ending} had ended it.");
        }

        static string WayOf(HandlerEffect call) => call.IsDirect ? "node" : "outbox";
    }

    /// <summary>Finds a call that has replaced or canceled a timer, and that must be known.
    /// </summary>
    private HandlerEffect? FindEnding(HandlerEffect timer) => FindRivals(timer).Find(
        call => call.Promise == Promise.Present && WinsOver(call, timer)
            && call.StoredAt + Notice < timer.DueAt && call.StoredAt + Notice < World.Now
            && MustBeKnown(call, timer));

    private List<HandlerEffect> FindRivals(HandlerEffect timer) => feature.Effects.FindAll(
        call => call.Key == timer.Key && call != timer && call.Promise != Promise.Absent);

    /// <summary>
    /// The database orders its own rows. Otherwise, the clocks decide, and a wrong one also raises
    /// the versions of later calls.
    /// </summary>
    private bool WinsOver(HandlerEffect later, HandlerEffect earlier)
    {
        var errors = FindRivals(later).Append(later).SelectMany(call => call.ClockErrors).ToList();
        var doubt = later.IsDirect || earlier.IsDirect ? errors.Max() - errors.Min() : default;
        return later.Attempt == earlier.Attempt && doubt == TimeSpan.Zero
            ? earlier.StoredAt is not null
                && feature.Effects.IndexOf(earlier) < feature.Effects.IndexOf(later)
            : earlier.StoredAt + doubt + Rounding < later.CalledAt;
    }

    /// <summary>A node that does not learn of a call in time still publishes the timer.</summary>
    private bool MustBeKnown(HandlerEffect call, HandlerEffect timer)
    {
        // A wrong clock can publish a timer long before a reader sees it.
        var accidents = World.Accidents;
        var mayBeEarly = accidents.Include(FaultKinds.Clock, since: timer.CalledAt);
        var isInDatabase = call.IsDirect ? World.CatchUps.Applies : !timer.IsDirect;
        var since = mayBeEarly ? timer.CalledAt : timer.DueAt;
        return (isInDatabase && !mayBeEarly)
            || (!accidents.Include(~FaultKinds.Clock, since: since - Aftermath)
                && !accidents.Include(FaultKinds.DiskLoss, since: call.CalledAt)
                && !accidents.Include(FaultKinds.Fork));
    }
}
