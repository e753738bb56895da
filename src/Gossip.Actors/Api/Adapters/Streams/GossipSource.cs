using Akka;
using Akka.Streams.Dsl;
using Gossip.Actors.Api.Adapters.Streams;

namespace Gossip.Actors;

/// <summary>Akka.Streams sources that read a topic as fast as the stream demands.</summary>
public static class GossipSource
{
    /// <summary>
    /// Emits the stored messages of a topic, and then new ones as they arrive. The source completes
    /// when the node shuts down, or, with an injected subscriber, when the application begins to.
    /// </summary>
    /// <inheritdoc cref="IGossipSubscriber.SubscribeAsync{T}"/>
    public static Source<Message<T>, NotUsed> Subscribe<T>(
        IGossipSubscriber subscriber, string topic, SubscribeOptions? options = null)
        where T : notnull =>
        Source.From(() => new AlwaysDisposed<Message<T>>(
            subscriber.SubscribeAsync<T>(topic, options)));

    /// <summary>
    /// Emits the messages of a durable subscription, starting after the last one that was
    /// acknowledged on this node. End the stream with <see cref="GossipSink.Acknowledge{T}"/>.
    /// </summary>
    /// <param name="subscriber">The node, or the service of the same type.</param>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="name">Name of the subscription. It has one reader at a time.</param>
    public static Source<Message<T>, NotUsed> Committable<T>(
        IGossipSubscriber subscriber, string topic, string name)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Subscribe<T>(subscriber, topic, new() { Name = name });
    }
}
