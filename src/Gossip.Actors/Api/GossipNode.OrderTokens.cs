namespace Gossip.Actors;

/// <summary>Keeping the order of messages when a publisher moves to another node.</summary>
public sealed partial class GossipNode
{
    /// <summary>
    /// Returns a short text that stands for messages that were published through this node. Pass it
    /// to <see cref="WaitForOrderTokenAsync"/> on the node that publishes the next ones.
    /// </summary>
    /// <param name="receipts">Receipts that this node has returned for one topic.</param>
    /// <param name="previous">
    /// The token for which this node waited before it published. The new token includes it.
    /// </param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="FormatException">The earlier token is malformed.</exception>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public Task<string> CreateOrderTokenAsync(
        IEnumerable<PublishReceipt> receipts, string? previous = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(receipts);
        var token = OrderToken.Parse(previous ?? "");
        return _node.StoreAccess.AskAsync(
            store => token.ExtendAsync(receipts, store, Did, cancellationToken));
    }

    /// <summary>
    /// Waits until this node has delivered the messages of a token, even if it has deleted them
    /// since. Every node delivers what this node publishes afterwards after those messages.
    /// It does not wait for messages that a fork or a revocation has withdrawn.
    /// </summary>
    /// <param name="topic">The topic of the token. It is joined if necessary.</param>
    /// <param name="token">A result of <see cref="CreateOrderTokenAsync"/> from any node.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no other limit.</param>
    /// <exception cref="FormatException">The token is malformed.</exception>
    /// <exception cref="GossipException">topic-unknown, store-…, stopped.</exception>
    public async Task WaitForOrderTokenAsync(
        string topic, string token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(token);
        var awaited = OrderToken.Parse(token);
        var id = IdOf(await UseAsync(topic, cancellationToken).ConfigureAwait(false));
        while (true)
        {
            var moved = _node.Outputs.Watermarks.NextMove(id);
            _node.StoreAccess.ThrowIfStopping();
            var delivered = _node.Messaging.Incoming.FrontiersOf(id).Delivered;
            if (awaited.IsCoveredBy(delivered) || IsSettledByWithdrawal(awaited, id, delivered))
            {
                return;
            }

            // Passing over entries that the peers have deleted does not move the position.
            await moved.WaitAsync(Options.Times.RoundInterval, Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>What a withdrawn entry followed is unknown, so the node must have caught up.
    /// </summary>
    private bool IsSettledByWithdrawal(
        OrderToken token, TopicId topic, MessageFrontier delivered) =>
        _node.Outputs.Facts.DeliveryOf(topic) is { } delivery
        && token.WithoutWithdrawn(delivery).IsCoveredBy(delivered)
        && !_node.Conditions.Check(topic).IsSyncing;
}
