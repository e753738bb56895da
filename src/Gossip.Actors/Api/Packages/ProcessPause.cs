namespace Gossip.Actors.Api.Packages;

/// <summary>A time in which the process has not run. Two descriptions of one pause are equal.
/// </summary>
/// <param name="BeganAt">When the process was last seen running, by the node's time.</param>
/// <param name="Length">How long it was not.</param>
internal readonly record struct ProcessPause(DateTimeOffset BeganAt, TimeSpan Length)
{
    /// <summary>Returns the latest pause that was longer than a time; null if none was.</summary>
    /// <param name="node">The node, which notices a pause with this call at the latest.</param>
    /// <param name="longerThan">At least <see cref="PauseHistory.PauseMin"/>.</param>
    public static ProcessPause? FindLast(GossipNode node, TimeSpan longerThan) =>
        node.NodeClock.Pauses.FindLast(longerThan) is { } last
            ? new(DateTimeOffset.FromUnixTimeMilliseconds(last.Start.UnixMilliseconds), last.Length)
            : null;
}
