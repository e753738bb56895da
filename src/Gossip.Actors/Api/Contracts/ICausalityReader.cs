namespace Gossip.Actors;

/// <summary>
/// Compares messages by their vector clocks. It can be injected before the node has started; calls
/// then wait for the node. Thread-safe.
/// </summary>
public interface ICausalityReader
{
    /// <summary>
    /// Tells whether one message happened before another, which means that the other's node had
    /// already delivered it. The call reads this node's store, and asks no peer.
    /// </summary>
    /// <param name="topic">The topic of both messages, which the node must have joined.</param>
    /// <param name="firstId">
    /// The <see cref="Message{T}.Id"/> or <see cref="PublishReceipt.Id"/> of the first message.
    /// </param>
    /// <param name="secondId">The id of the second message.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ArgumentException">The text is not a topic name.</exception>
    /// <exception cref="GossipException">
    /// An id is malformed or ambiguous, the node has not joined the topic, or the store failed.
    /// </exception>
    Task<CausalOrder> CompareAsync(
        string topic, string firstId, string secondId,
        CancellationToken cancellationToken = default);
}
