using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.FusionCache;

/// <summary>
/// Keeps a sender at most two windows ahead of its connected peers, so that the topic's quota does
/// not delete what they have yet to fetch.
/// </summary>
internal sealed class SendWindow(GossipNode node)
{
    /// <summary>The default quota has room for two windows of each of seven senders.</summary>
    private const int WindowBytes = 1024 * 1024;

    /// <summary>What the quota counts for each entry in addition to its size.</summary>
    private const int EntryBytes = 1024;

    private Task _acknowledged = Task.CompletedTask;
    private long _bytes;

    /// <summary>Counts a message. If it fills a window, waits until peers have the previous one.
    /// </summary>
    /// <param name="bytes">The size of the message.</param>
    /// <param name="heartbeat">What the peers are asked to acknowledge after the window.</param>
    public async Task AdvanceAsync(int bytes, NotificationBatch heartbeat)
    {
        _bytes += bytes + EntryBytes;
        if (_bytes < WindowBytes)
        {
            return;
        }

        // A peer that does not answer in time notices its own loss, and must not stop the others.
        await _acknowledged.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _bytes = 0;
        var peers = Math.Min(node.ConnectedPeersOf(NotificationBatch.Topic).Count, Acks.PeersMax);
        if (peers > 0)
        {
            var options = new PublishOptions { Acks = Acks.Peers(peers) };
            _acknowledged =
                node.PublishAsync(NotificationBatch.Topic, heartbeat.ToBytes(), options);
        }
    }
}
