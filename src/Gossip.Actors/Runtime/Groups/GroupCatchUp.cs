using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Delays a change of a consumer group that depends on what this node holds, until the node has
/// caught up with its peers. Thread-safe.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="topics">Names the topic in a warning.</param>
/// <param name="reader">Tells whether a topic has caught up.</param>
/// <param name="mayHavePeers">Whether a peer is connected or may yet connect.</param>
internal sealed partial class GroupCatchUp(
    NodeContext node, CarriedTopics topics, GroupTopicReader reader, Func<bool> mayHavePeers)
{
    /// <summary>
    /// Arriving entries extend the wait to at most this many round timeouts (ten minutes by
    /// default), so that a peer that never becomes equal cannot block a busy topic permanently.
    /// </summary>
    private const int TimeoutsMax = 60;

    /// <summary>A topic waits only once for its first peer, because it may have none.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _hasWaited = new();

    /// <summary>Gives up with a warning, because a node must also work without its peers.</summary>
    /// <exception cref="GossipException">stopped.</exception>
    public async Task WaitAsync(GroupId group, CancellationToken stop)
    {
        var patience = node.Options.Times.RoundTimeout;
        var expectsPeer = !_hasWaited.ContainsKey(group.Topic) && mayHavePeers();
        using var limit = new CancellationTokenSource(patience * TimeoutsMax, node.Time);
        using var any =
            CancellationTokenSource.CreateLinkedTokenSource(stop, node.Stopping, limit.Token);
        bool isCaughtUp;
        try
        {
            isCaughtUp = await reader
                .CatchUpAsync(group.Topic, expectsPeer, patience, node.Time, any.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            isCaughtUp = node.Stopping.IsCancellationRequested ? throw CallErrors.Stopped : false;
        }

        _hasWaited[group.Topic] = true;
        if (!isCaughtUp)
        {
            LogBehind(node.Logger, group.Name, topics.NameOf(group.Topic));
        }
    }

    [LoggerMessage(641, LogLevel.Warning,
        "Consumer group '{group}' of topic '{topic}' is changed although this node has not caught "
        + "up with a peer. If other nodes hold more of the topic, check the group when they are "
        + "connected.")]
    private static partial void LogBehind(ILogger logger, string group, TopicName topic);
}
