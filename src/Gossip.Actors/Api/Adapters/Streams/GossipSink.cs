using Akka;
using Akka.Streams.Dsl;
using Gossip.Actors.Api.Adapters;

namespace Gossip.Actors;

/// <summary>Akka.Streams sinks that publish or acknowledge messages.</summary>
public static class GossipSink
{
    /// <summary>
    /// Publishes each element in order, as <see cref="GossipFlow"/> does. The materialized task
    /// completes when the last message is stored.
    /// </summary>
    /// <inheritdoc cref="GossipFlow.Publish{T}"/>
    public static Sink<T, Task<Done>> Publish<T>(
        IGossipPublisher publisher, string topic, PublishOptions? options = null)
        where T : notnull =>
        GossipFlow.Publish<T>(publisher, topic, options)
            .ToMaterialized(Sink.Ignore<PublishReceipt>(), Keep.Right);

    /// <summary>
    /// Acknowledges the messages of one <see cref="GossipSource.Committable{T}"/> source. An
    /// acknowledgement includes all earlier messages, so the stream must keep their order. The
    /// materialized task completes when the last acknowledgement is stored, and fails if one
    /// cannot be, under every supervision strategy.
    /// </summary>
    public static Sink<Message<T>, Task<Done>> Acknowledge<T>()
        where T : notnull =>
        Flow.Create<Message<T>>()
            .ConflateWithSeed(message => KeepLast([], message), KeepLast)
            .SelectMany(lastOfEachTopic => lastOfEachTopic.Values.AsEnumerable())
            .Via(new UnsupervisedCall<Message<T>, Done>(async message =>
            {
                await message.AcknowledgeAsync().ConfigureAwait(false);
                return Done.Instance;
            }))
            .ToMaterialized(Sink.Ignore<Done>(), Keep.Right);

    /// <summary>The messages of a pattern are acknowledged separately in each topic.</summary>
    private static Dictionary<string, Message<T>> KeepLast<T>(
        Dictionary<string, Message<T>> lastOfEachTopic, Message<T> message)
        where T : notnull
    {
        lastOfEachTopic[message.Topic] = message;
        return lastOfEachTopic;
    }
}
