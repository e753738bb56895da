namespace Gossip.Crash;

/// <summary>A load whose messages are not stored, and so need two healthy ends and a link.
/// </summary>
internal abstract class VolatileLoad(SeatRig rig, Random seeds) : SeatLoad(rig, seeds)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>Instances dial again with a growing delay, so a fault outlasts its period.
    /// </summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(30);

    /// <summary>Returns whether the effect of a message has appeared in time.</summary>
    protected async Task<bool> AppearsAsync(SeatInstance receiver, Func<Task<bool>> hasAppeared)
    {
        var until = SeatClock.Now + Patience;
        for (var pause = 0.3; SeatClock.Now < until && !receiver.Exit.IsCompleted; pause *= 1.5)
        {
            await Rig.PauseAsync(pause);
            if (await hasAppeared())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Excuses a miss if an end, the links or the server were disturbed.</summary>
    protected void Judge(
        SeatCheck check, bool hasArrived, TimeSpan began, Func<SeatInstance, bool> isEnd,
        string violation)
    {
        if (!hasArrived && Rig.Timeline.Since(began - Aftermath)
            .Any(period => period.Instance is null || isEnd(period.Instance)))
        {
            Checks.Excuse(check);
            return;
        }

        Checks.Judge(check, hasArrived, $"{violation} at {Rig.Timeline.Describe(began)}");
    }

    /// <summary>Chooses two instances of the shop, or returns null if it has fewer.</summary>
    protected (SeatInstance Sender, SeatInstance Receiver)? PickPair(Random random) =>
        Rig.Fleet.Pick(SeatLayout.Shop, random) is { } sender
        && Rig.Fleet.Pick(SeatLayout.Shop, random, other: sender) is { } receiver
        && receiver != sender
            ? (sender, receiver)
            : null;
}
