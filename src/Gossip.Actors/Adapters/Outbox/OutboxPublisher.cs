using System.Globalization;
using Akka.Persistence.Query;

namespace Gossip.Actors.Adapters;

/// <summary>Publishes batches of events so that a retry on any node adds no duplicates.</summary>
internal sealed class OutboxPublisher(IGossipPublisher publisher, OutboxOptions options)
{
    /// <summary>
    /// Each event needs a call of its own for its message id. Akka.Persistence orders only the
    /// events of one actor, so those of different actors are published at once and share commits.
    /// </summary>
    public Task PublishAsync(
        IEnumerable<(EventEnvelope Event, OutboxProgress Place)> batch, CancellationToken stop) =>
        Task.WhenAll(batch.GroupBy(item => item.Event.PersistenceId).Select(async events =>
        {
            foreach (var (envelope, place) in events)
            {
                await PublishAsync(envelope, place, stop).ConfigureAwait(false);
            }
        }));

    private async Task PublishAsync(
        EventEnvelope envelope, OutboxProgress place, CancellationToken stop)
    {
        if (options.MessageOf(envelope) is not { } message)
        {
            return;
        }

        var offset = OutboxProgress.TextOf(place.Last);

        // The timestamp differs if the journal was restored and has reused the offset.
        var id = $"outbox/{options.Name}/{offset}/{place.Count}/{envelope.Timestamp}";
        var how = new PublishOptions
        {
            Acks = options.Acks,
            MessageId = id,

            // On this node, the key also works after the window of the id, and in a custom store.
            Key = new(id),
            Headers = new Dictionary<string, string>
            {
                [GossipOutbox.PersistenceIdHeader] = envelope.PersistenceId,
                [GossipOutbox.SequenceNrHeader] =
                    envelope.SequenceNr.ToString(CultureInfo.InvariantCulture),
            },
        };
        try
        {
            await publisher.PublishAsync(options.Topic, message, how, stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (e.Code is "key-conflict" or "message-id-conflict")
        {
            // It may be the same event in a newer format, or another one. A duplicate is the lesser
            // harm.
            how = how with { Key = null, MessageId = null };
            await publisher.PublishAsync(options.Topic, message, how, stop).ConfigureAwait(false);
        }
    }
}
