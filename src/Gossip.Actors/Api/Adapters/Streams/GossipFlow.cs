using Akka;
using Akka.Streams.Dsl;
using Gossip.Actors.Api.Adapters;

namespace Gossip.Actors;

/// <summary>
/// Akka.Streams flows that publish in order. While one commit is written, up to 1,024 further
/// messages are collected for the next; then the flow applies back-pressure.
/// </summary>
/// <remarks>
/// An error fails the stream under every supervision strategy, because resuming would drop a whole
/// batch. If a message is invalid, all messages before it are published, and none after it.
/// </remarks>
public static class GossipFlow
{
    /// <summary>Publishes each element, and emits its receipt.</summary>
    /// <param name="publisher">The node, or the service of the same type.</param>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="options">Acknowledgements and headers for every message.</param>
    /// <exception cref="ArgumentException">The options have a key or a message id.</exception>
    public static Flow<T, PublishReceipt, NotUsed> Publish<T>(
        IGossipPublisher publisher, string topic, PublishOptions? options = null)
        where T : notnull =>
        Create<T, T, PublishReceipt>(publisher, topic, options, m => m, (_, receipt) => receipt);

    /// <summary>
    /// Publishes a message for each element, and then emits the element. Use it to acknowledge an
    /// input only after its result is stored.
    /// </summary>
    /// <param name="publisher">The node, or the service of the same type.</param>
    /// <param name="topic">Name of the topic.</param>
    /// <param name="messageOf">Returns the message to publish for an element.</param>
    /// <param name="options">Acknowledgements and headers for every message.</param>
    /// <exception cref="ArgumentException">The options have a key or a message id.</exception>
    public static Flow<T, T, NotUsed> PublishEach<T>(
        IGossipPublisher publisher, string topic, Func<T, object> messageOf,
        PublishOptions? options = null) =>
        Create<T, object, T>(publisher, topic, options, messageOf, (element, _) => element);

    private static Flow<TIn, TOut, NotUsed> Create<TIn, TMessage, TOut>(
        IGossipPublisher publisher, string topic, PublishOptions? options,
        Func<TIn, TMessage> messageOf, Func<TIn, PublishReceipt, TOut> resultOf)
        where TMessage : notnull
    {
        if (options is { Key: not null } or { MessageId: not null })
        {
            throw new ArgumentException(
                "An idempotency key or a message id identifies one publish, so a stream cannot "
                + "have one.",
                nameof(options));
        }

        return BatchPublisher.Collect<TIn>()
            .Via(new UnsupervisedCall<List<TIn>, List<TOut>>(PublishAsync))
            .SelectMany(results => results);

        async Task<List<TOut>> PublishAsync(List<TIn> batch)
        {
            var results = new List<TOut>(batch.Count);
            await foreach (var (receipt, refusal) in BatchPublisher
                .PublishAsync(publisher, topic, [.. batch.Select(messageOf)], options)
                .ConfigureAwait(false))
            {
                results.Add(resultOf(batch[results.Count], receipt ?? throw refusal!));
            }

            return results;
        }
    }
}
