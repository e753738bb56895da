using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Api.Packages;

/// <summary>Chooses the clock for the library and the packages.</summary>
internal static class Clocks
{
    /// <inheritdoc cref="RealTime.Clock"/>
    public static TimeProvider Default => RealTime.Clock;

    /// <summary>Returns the time that the node trusts. Its timestamps include a suspend.</summary>
    public static TimeProvider Of(GossipNode node) => node.Time;

    /// <summary>Applies the node's corrections to a clock that an application may have supplied.
    /// </summary>
    public static TimeProvider Of(GossipNode node, TimeProvider? supplied) =>
        supplied is null or TrustedTime || supplied == node.NodeClock.Source
            ? node.Time
            : new TrustedTime(supplied, node.NodeClock);

    /// <summary>Whether a clock is the system's, with or without corrections.</summary>
    public static bool IsReal(TimeProvider time) =>
        ((time as TrustedTime)?.Source ?? time) == Default;

    /// <summary>Returns the time by which something has certainly expired or become due.</summary>
    public static DateTimeOffset Earliest(GossipNode node, TimeProvider time) =>
        time.GetUtcNow().AddMilliseconds(-node.NodeClock.Judge().Uncertainty);

    /// <summary>Returns the time to write where other nodes will count a lifetime from it.
    /// </summary>
    public static DateTimeOffset Latest(GossipNode node, TimeProvider time) =>
        time.GetUtcNow().AddMilliseconds(node.NodeClock.Judge().Lead);

    /// <summary>Whether the node has just started, and its clock may yet turn out to be wrong.
    /// </summary>
    public static bool AwaitsWitness(GossipNode node) => node.NodeClock.AwaitsWitness;

    /// <summary>Whether the time may decide about a step that cannot be undone.</summary>
    public static bool IsReliable(GossipNode node) => node.NodeClock.Judge().IsReliable;

    /// <summary>Returns the milliseconds by which a test has advanced the node's time.</summary>
    public static long AdvanceOf(GossipNode node) => node.NodeClock.Advance;

    /// <summary>Returns the clock that <c>AddGossip</c> gives to its node.</summary>
    public static TimeProvider Of(IServiceProvider services) =>
        services.GetService<TimeProvider>() ?? Default;

    /// <inheritdoc cref="RealTime.WaitInShutdownAsync"/>
    public static Task WaitInShutdownAsync(Task step, TimeSpan limit, TimeProvider time) =>
        RealTime.WaitInShutdownAsync(step, limit, time);
}
