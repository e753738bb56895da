using System.Globalization;
using Akka.Persistence.Query;

namespace Gossip.Actors.Adapters;

/// <summary>Publishes batches of events so that a retry on this node adds no duplicates.</summary>
internal sealed class OutboxPublisher(IGossipPublisher publisher, OutboxOptions options)
{
    /// <summary>
    /// Each event needs a call of its own for its idempotency key. Akka.Persistence orders only the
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
        var how = new PublishOptions
        {
            Acks = options.Acks,

            // The timestamp differs if the journal was restored and has reused the offset.
            Key = new($"outbox/{options.Name}/{offset}/{place.Count}/{envelope.Timestamp}"),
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
        catch (GossipException e) when (e.Code == "key-conflict")
        {
            // It may be the same event in a newer format, or another one. A duplicate is the lesser
            // harm.
            await publisher.PublishAsync(options.Topic, message, how with { Key = null }, stop)
                .ConfigureAwait(false);
        }
    }
}
