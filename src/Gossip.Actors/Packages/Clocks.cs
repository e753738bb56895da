using Gossip.Actors.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Packages;

/// <summary>Chooses the clock for the library and the packages.</summary>
internal static class Clocks
{
    /// <inheritdoc cref="RealTime.Clock"/>
    public static TimeProvider Default => RealTime.Clock;

    public static TimeProvider Of(GossipNode node) => node.Time;

    /// <summary>Returns the clock that <c>AddGossip</c> gives to its node.</summary>
    public static TimeProvider Of(IServiceProvider services) =>
        services.GetService<TimeProvider>() ?? Default;

    /// <inheritdoc cref="RealTime.WaitInShutdownAsync"/>
    public static Task WaitInShutdownAsync(Task step, TimeSpan limit, TimeProvider time) =>
        RealTime.WaitInShutdownAsync(step, limit, time);
}
