namespace Gossip.Actors.Hosting;

/// <summary>
/// Starts a registered consumer when its topic has arrived from the hub. The host does not wait for
/// that, because a new site must start while it is offline.
/// </summary>
internal static class DeferredStart
{
    /// <param name="node">The node that runs the consumer.</param>
    /// <param name="topic">The topic, as the application named it.</param>
    /// <param name="consumer">Tells the consumer from the others of its topic.</param>
    /// <param name="start">Starts the consumer. A late start is repeated until it succeeds.</param>
    /// <param name="stop">Cancels a start that does not have to wait.</param>
    public static Task RunAsync(
        GossipNode node, string topic, string consumer, Func<CancellationToken, Task> start,
        CancellationToken stop)
    {
        if (!node.HubTopics.IsAwaited(topic))
        {
            return start(stop);
        }

        var job = node.Jobs.Start(
            new("deferred-start", $"A consumer of '{topic}' could not be started", StartLaterAsync)
            {
                Topic = topic,
                Owner = consumer,
                Area = ProblemArea.Topic,
            });
        node.Idle.AddStart(job.Ended, $"The node is waiting for the topic '{topic}' of its hub.");
        return Task.CompletedTask;

        async Task StartLaterAsync(CancellationToken ended)
        {
            await node.WaitForTopicAsync(topic, ended).ConfigureAwait(false);
            await start(node.Stopping).ConfigureAwait(false);
        }
    }
}
