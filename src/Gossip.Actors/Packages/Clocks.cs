using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Packages;

/// <summary>Chooses the clock for the library and the packages.</summary>
internal static class Clocks
{
    /// <summary>Lets a clock that runs end a wait before the system's clock does.</summary>
    private static readonly TimeSpan GuardMargin = TimeSpan.FromSeconds(3);

#pragma warning disable RS0030 // Time is real unless the application supplies a clock.
    /// <summary>The clock for code that has no node to ask and was given no clock.</summary>
    public static TimeProvider Default => TimeProvider.System;
#pragma warning restore RS0030

    public static TimeProvider Of(GossipNode node) => node.Time;

    /// <summary>Returns the clock that <c>AddGossip</c> gives to its node.</summary>
    public static TimeProvider Of(IServiceProvider services) =>
        services.GetService<TimeProvider>() ?? Default;

    /// <summary>
    /// Waits for a step of a shutdown, and never throws. The wait also ends, a little later, if
    /// the clock stands still.
    /// </summary>
    public static async Task WaitInShutdownAsync(Task step, TimeSpan limit, TimeProvider time)
    {
#pragma warning disable RS0030 // A test does not advance its fake clock while its host stops.
        using var guard = new CancellationTokenSource(limit + GuardMargin);
#pragma warning restore RS0030
        await step.WaitAsync(limit, time, guard.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
