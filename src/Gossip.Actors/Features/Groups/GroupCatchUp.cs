using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Delays a change of a consumer group that depends on what this node holds, until the node has
/// caught up with its members. Thread-safe.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="topics">Names the topic in a warning.</param>
/// <param name="conditions">Tells whether a topic has caught up.</param>
/// <param name="peers">Says whether a peer is connected or may yet connect.</param>
internal sealed partial class GroupCatchUp(
    NodeContext node, CarriedTopics topics, TopicConditions conditions, IPeerExpectations peers)
{
    /// <summary>
    /// Fails if the node is known to lack messages. If no member answers, it only logs a warning,
    /// because a node must also work without its peers.
    /// </summary>
    /// <returns>False if no member has ever answered.</returns>
    /// <exception cref="GossipException">not-caught-up, stopped.</exception>
    public async Task<bool> WaitAsync(GroupId group, CancellationToken stop)
    {
        var report = await conditions.WaitWhileReceivingAsync(group.Topic, stop)
            .ConfigureAwait(false);
        if (report.IsAwaitingMessages
            || (report.IsIncomplete && report.Cause != FitnessCause.NoAnswer))
        {
            throw Refuse(group);
        }

        if (!report.IsConfirmed && peers.KnowsOrSeeksPeers)
        {
            LogBehind(node.Logger, group.Name, topics.NameOf(group.Topic));
        }

        return report.HasCaughtUp;
    }

    public GossipException Refuse(GroupId group) => new(
        "not-caught-up",
        $"The consumer group '{group.Name}' was not changed, because this node may lack some of "
        + "its messages. Try again later, or use another node. "
        + conditions.Explain(group.Topic, conditions.LastReportOf(group.Topic)));

    [LoggerMessage(641, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' is changed although this node has not caught "
        + "up with a peer. If other nodes hold more of the topic, check the group when they are "
        + "connected.")]
    private static partial void LogBehind(ILogger logger, string group, TopicName topic);
}
