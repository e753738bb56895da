namespace Gossip.Actors;

/// <summary>
/// Reads messages. It can be injected before the node has started; calls then wait for the node.
/// Thread-safe.
/// </summary>
public interface IGossipSubscriber
{
    /// <summary>
    /// Returns the stored messages of a topic and then new ones as they arrive, in causal order.
    /// The sequence ends when the node shuts down. With the subscriber that a host injects, it ends
    /// as soon as the application begins to stop. It waits through an outage of the store.
    /// </summary>
    /// <typeparam name="T">
    /// A registered type or a base type of several, which selects the messages of those types; or
    /// <see cref="string"/> or bytes (<c>byte[]</c>, <c>ReadOnlyMemory&lt;byte&gt;</c>), which
    /// select every message. With <see cref="object"/>, a message that names no type is a string
    /// if its content type is text, and a byte array otherwise.
    /// </typeparam>
    /// <param name="topic">
    /// The name of a topic, or a pattern such as <c>site/*@OWNER</c> for all matching topics of
    /// this node, including those that it joins later. A public topic is joined on first use.
    /// </param>
    /// <param name="options">Where to start, and the name of a durable subscription.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    /// <exception cref="ArgumentException">The text is not a topic name or a pattern.</exception>
    /// <exception cref="GossipException">
    /// The topic or the start is not valid here, no registered type is a <typeparamref name="T"/>,
    /// the subscription has another reader, or the store is damaged or refuses the node.
    /// </exception>
    IAsyncEnumerable<Message<T>> SubscribeAsync<T>(
        string topic,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
        where T : notnull;
}
