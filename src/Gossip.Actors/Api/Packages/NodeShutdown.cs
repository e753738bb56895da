namespace Gossip.Actors.Api.Packages;

/// <summary>Lets a package take part in the shutdown of its node.</summary>
internal static class NodeShutdown
{
    /// <summary>
    /// Runs a step in the stage flush, while the node can still read and publish. A host that is
    /// only disposed of stops no hosted service, so this can be the only chance. The step must end
    /// when its token is canceled, and log what it could not send.
    /// </summary>
    public static void AddFlush(GossipNode node, Func<CancellationToken, Task> flush) =>
        node.Lifecycle.OnStop(StopStage.Flush, stop => flush(stop.Deadline));

    /// <inheritdoc cref="StopPlan.Clients"/>
    public static TimeSpan ClientTimeOf(GossipNode node) => node.Lifecycle.Plan.Clients;

    /// <summary>Ends the host's handlers. Call it before a flush that delays a disposal.</summary>
    public static void AnnounceFlush(GossipNode node) => node.Lifecycle.EndIntake();
}
