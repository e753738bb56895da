namespace Gossip.Actors.Platform.Threading;

/// <summary>The real time, as the default clock and as a guard against a fake one.</summary>
internal static class RealTime
{
    /// <summary>Lets a clock that runs end a wait before the system's clock does.</summary>
    private static readonly TimeSpan GuardMargin = TimeSpan.FromSeconds(3);

#pragma warning disable RS0030 // Time is real unless the application supplies a clock.
    /// <summary>The clock for code that has no node to ask and was given no clock.</summary>
    public static TimeProvider Clock => TimeProvider.System;
#pragma warning restore RS0030

    /// <summary>
    /// Waits for a step of a shutdown, and never throws. The wait also ends, a little later, if
    /// the clock stands still.
    /// </summary>
    public static async Task WaitInShutdownAsync(Task step, TimeSpan limit, TimeProvider time)
    {
#pragma warning disable RS0030 // A test does not advance its fake clock while its host stops.
        using var guard = new CancellationTokenSource(limit + GuardMargin);
#pragma warning restore RS0030
        await step.IgnoreFailureAsync().WaitAsync(limit, time, guard.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
