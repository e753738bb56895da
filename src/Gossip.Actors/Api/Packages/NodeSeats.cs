using Gossip.Actors.Features.SharedDatabase.Seats;

namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Lets a package catch up with a shared database; see <see cref="SeatCatchUp"/>. Without one,
/// nothing waits.
/// </summary>
internal static class NodeSeats
{
    /// <summary>
    /// Whether the node has lately been unable to use its shared database, even if only in part. A
    /// server without free connections still serves some instances, while others have lost theirs.
    /// </summary>
    public static bool IsCutOff(GossipNode node) => node.SeatView is { } view
        && (view.IsCutOff(node.NodeClock.Now.Elapsed) || node.Outage.IsActive);

    /// <summary>Lists the connected instances that have lately been unable to reach it.</summary>
    public static IEnumerable<string> ListCutOffPeers(GossipNode node) =>
        node.SeatView?.CutOff.Select(seat => $"{seat.Did}") ?? [];

    /// <summary>Whether the database has all that the node's members can have of a topic.</summary>
    public static bool AreOnlyMembers(GossipNode node, string topic) =>
        !(node.SeatView is { } view && view.Occupied.Any(view.List.IsOld))
        && (!node.Options.HasSeatlessMembers
            || (TopicName.Refusal(topic) is null && new TopicName(topic) is { IsPublic: true } name
                && node.IsOnlyInThisDatabase(TopicRef.Public(name).Id)));

    /// <summary>
    /// Waits until the node has what the seats have committed in a topic, or until one of them has
    /// been unreadable for the catch-up timeout. It joins a public topic for that.
    /// </summary>
    /// <exception cref="GossipException">store-…, topic-unknown, stopped.</exception>
    public static async Task CatchUpAsync(GossipNode node, string topic, CancellationToken stop)
    {
        if (node.Seats is null || TopicName.Refusal(topic) is not null
            || new TopicName(topic) is not { IsPublic: true } name)
        {
            return;
        }

        if (node.Find(name) is null)
        {
            await node.JoinByNameAsync(name, stop).ConfigureAwait(false);
        }

        await node.Seats.CatchUp.CatchUpAsync(TopicRef.Public(name).Id).ObserveFailure()
            .WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Returns the same values, for a writer that catches up and paces itself.</summary>
    public static ILatestValues<T> WithoutCatchUp<T>(ILatestValues<T> values)
        where T : notnull => values is LatestValues<T> own ? own.WithoutCatchUp() : values;
}
