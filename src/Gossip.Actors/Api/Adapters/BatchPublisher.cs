using Akka;
using Akka.Streams.Dsl;

namespace Gossip.Actors.Api.Adapters;

/// <summary>
/// Publishes messages that were collected into a batch although their senders know nothing of each
/// other, so that an invalid message fails alone.
/// </summary>
internal static class BatchPublisher
{
    /// <summary>
    /// The most messages in a batch. At this size, the signature and the flush no longer matter,
    /// and a batch of the largest messages still fits into memory.
    /// </summary>
    public const int MessagesMax = 1024;

    /// <summary>Collects the elements that arrive while the next stage is busy.</summary>
    public static Flow<T, List<T>, NotUsed> Collect<T>() => Flow.Create<T>().Batch(
        MessagesMax,
        first => new List<T> { first },
        (batch, next) =>
        {
            batch.Add(next);
            return batch;
        });

    /// <summary>
    /// Publishes the messages in order, and returns the outcome of each. A message is published
    /// together with the others, or after the outcome of the previous one has been read.
    /// </summary>
    /// <exception cref="GossipException">The topic, the store or the peers failed.</exception>
    public static async IAsyncEnumerable<Outcome> PublishAsync<T>(
        IGossipPublisher publisher, string topic, IReadOnlyList<T> messages,
        PublishOptions? options)
        where T : notnull
    {
        options = (options ?? PublishOptions.Default) with { IsPaced = true, IsRelayed = true };
        var together = await TryAsync(messages).ConfigureAwait(false);
        if (together[0].Refusal is null || messages.Count == 1)
        {
            foreach (var outcome in together)
            {
                yield return outcome;
            }

            yield break;
        }

        foreach (var message in messages)
        {
            yield return (await TryAsync([message]).ConfigureAwait(false))[0];
        }

        async Task<Outcome[]> TryAsync(IReadOnlyList<T> some)
        {
            try
            {
                var receipts = await publisher.PublishManyAsync(topic, some, options)
                    .ConfigureAwait(false);
                return [.. receipts.Select(receipt => new Outcome(receipt, null))];
            }
            catch (Exception e) when (IsAboutMessage(e))
            {
                return [new(null, e)];
            }
        }
    }

    /// <summary>These errors are found before anything is written.</summary>
    public static bool IsAboutMessage(Exception error) =>
        error is ArgumentNullException { ParamName: "message" }
        || (error is GossipException { Code: var code }
            && (code is GossipErrorCodes.SubjectInvalid or GossipErrorCodes.TtlInvalid
                || code.StartsWith("message-", StringComparison.Ordinal)
                || code.StartsWith("payload", StringComparison.Ordinal)));

    /// <summary>The receipt of a message, or the reason why it is invalid.</summary>
    public readonly record struct Outcome(PublishReceipt? Receipt, Exception? Refusal);
}
