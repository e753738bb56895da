using Gossip.Actors.Protocol;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Peers;

/// <summary>
/// Keeps a new or restored node from acting on sessions until it has caught up. Its records would
/// otherwise replace the true ones on all nodes.
/// </summary>
internal sealed class SessionGate(ListenerContext context, PeerWatch peers, ListenerRoster roster)
{
    /// <summary>A restored node whose peers are lost for good must serve in the end.</summary>
    private const int RestoredTimeouts = 10;

    private readonly TaskCompletionSource _opened =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Opened => _opened.Task;

    private bool IsRestoredAmongOthers => context.Node.IsRestored && roster.KnowsOthers;

    /// <summary>Opens at once if the node has no reason to distrust its sessions.</summary>
    public async Task CheckAsync(bool hasCaughtUp, string clientsTopic, CancellationToken stop)
    {
        var topics = await context.Node.TopicsAsync(stop).ConfigureAwait(false);
        var own = context.Node.Find(new(clientsTopic))?.Id;
        var isFirstWait = topics.Any(status => status.Id == own
            && status.Condition is TopicCondition.CatchingUp or TopicCondition.WaitingForPolicy);
        if (hasCaughtUp || !(isFirstWait || IsRestoredAmongOthers))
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
        var patience = IsRestoredAmongOthers
            ? RestoredTimeouts * context.Options.NodeTimeout
            : TimeSpan.Zero;
        if (await peers.WaitForPeerAsync(patience, stop).ConfigureAwait(false))
        {
            await peers.SyncAsync(stop).ConfigureAwait(false);
        }

        _opened.SetResult();
    }
}
