using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Mqtt.Context;

namespace Gossip.Mqtt.Peers;

/// <summary>
/// Keeps a new or restored node from acting on sessions until it has caught up. Its records would
/// otherwise replace the true ones on all nodes.
/// </summary>
internal sealed class SessionGate(ListenerContext context, PeerWatch peers, IrreversibleSteps steps)
{
    private readonly TaskCompletionSource _opened =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _isRestoredAmongOthers;

    public Task Opened => _opened.Task;

    /// <summary>Opens at once if the node has no reason to distrust its sessions.</summary>
    public async Task CheckAsync(bool hasCaughtUp, string clientsTopic, CancellationToken stop)
    {
        var topics = await context.Node.TopicsAsync(stop).ConfigureAwait(false);
        var id = NodeStore.FindTopic(context.Node, clientsTopic);
        var status = topics.FirstOrDefault(topic => topic.Id == id);

        // A node that expects no peer has waited for one at its start, and is an ordinary broker.
        var isFirstWait = NodePeers.AreExpected(context.Node)
            && status?.Condition is TopicCondition.CatchingUp or TopicCondition.WaitingForPolicy;

        // Unlike the other listeners' announcements, their logs do not expire in an old backup.
        // The rows appear only a moment after the start.
        var logs = status?.Rows.Select(row => row.Log).Concat(status.Clock.Components.Keys) ?? [];
        _isRestoredAmongOthers =
            NodeStore.IsRestored(context.Node) && logs.Any(log => log.Author != context.Node.Did);
        if (hasCaughtUp || !(isFirstWait || _isRestoredAmongOthers))
        {
            _opened.SetResult();
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        if (Opened.IsCompleted)
        {
            return;
        }

        await context.Node.WaitForCatchUpAsync(context.Options.ClientsTopic, stop)
            .ConfigureAwait(false);
        var patience = _isRestoredAmongOthers ? steps.WaitIfRestored : TimeSpan.Zero;
        if (await peers.WaitForPeerAsync(patience, stop).ConfigureAwait(false))
        {
            await peers.SyncAsync(stop).ConfigureAwait(false);
        }

        _opened.SetResult();
    }
}
