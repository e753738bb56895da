using System.Globalization;
using Akka.Persistence.Query;
using Gossip.Actors.Api.Packages;

namespace Gossip.Actors.Api.Adapters.Outbox;

/// <summary>Publishes batches of events so that a retry on any node adds no duplicates.</summary>
internal sealed class OutboxPublisher(IGossipPublisher publisher, OutboxOptions options)
{
    private readonly PublishOptions _call = PacedPublishes.Relayed with
    {
        Acks = options.Acks ?? Acks.Local,
        HasPermanentIds = true,
    };

    /// <summary>Is called for each event of a batch when it is done, from any thread.</summary>
    public Action? EventDone { get; init; }

    /// <summary>
    /// Akka.Persistence orders only the events of one actor. Each actor's events are therefore one
    /// call, and an event that fails does not hold up the others in this batch. The calls run at
    /// once and share commits.
    /// </summary>
    /// <param name="batch">The events, in the order of their offsets.</param>
    /// <param name="followsVersion1">
    /// Whether release 0.2.0 may have published them on another node. They then get no default
    /// partition key, because readers recognize a copy only if its headers are the same.
    /// </param>
    /// <param name="stop">Ends the wait.</param>
    public Task PublishAsync(
        IEnumerable<(EventEnvelope Event, OutboxProgress Place)> batch, bool followsVersion1,
        CancellationToken stop) =>
        Task.WhenAll(batch.GroupBy(item => item.Event.PersistenceId).Select(async events =>
        {
            List<OutgoingMessage[]> mapped = [];
            try
            {
                foreach (var (envelope, place) in events)
                {
                    if (options.MessageOf(envelope) is { } message)
                    {
                        mapped.Add(FormsOf(message, envelope, place, followsVersion1));
                    }
                    else
                    {
                        EventDone?.Invoke();
                    }
                }
            }
            finally
            {
                // The events before one that the application cannot map are still published.
                if (mapped.Count > 0)
                {
                    await PublishTogetherAsync(mapped, stop).ConfigureAwait(false);
                }
            }
        }));

    private static bool IsConflict(GossipException error) =>
        error.Code is GossipErrorCodes.KeyConflict or GossipErrorCodes.MessageIdConflict;

    /// <summary>
    /// Returns the message for an event, followed by the forms in which an earlier version of the
    /// library or the application may have published it.
    /// </summary>
    private OutgoingMessage[] FormsOf(
        object message, EventEnvelope envelope, OutboxProgress place, bool followsVersion1)
    {
        var offset = OutboxProgress.TextOf(place.Last);

        // The timestamp differs if the journal was restored and has reused the offset.
        var id = $"outbox/{options.Name}/{offset}/{place.Count}/{envelope.Timestamp}";
        var headers = new Dictionary<string, string>
        {
            [GossipOutbox.PersistenceIdHeader] = envelope.PersistenceId,
            [GossipOutbox.SequenceNrHeader] =
                envelope.SequenceNr.ToString(CultureInfo.InvariantCulture),
        };
        var withoutKey = OutgoingMessage.Of(message) with
        {
            MessageId = id,
            Headers = headers,
            TraceContext = options.TraceContextOf(envelope),
        };
        var usual = withoutKey with { PartitionKey = envelope.PersistenceId };
        var chosen = withoutKey with
        {
            PartitionKey = options.PartitionKeyOf(envelope),
            Subject = options.SubjectOf(envelope),
            Headers = options.HeadersOf(envelope) is { Count: > 0 } own
                ? headers.UnionBy(own, header => header.Key).ToDictionary()
                : headers,
        };
        return chosen != usual ? [chosen, usual, withoutKey]
            : followsVersion1 ? [withoutKey, usual]
            : [usual, withoutKey];
    }

    private async Task PublishTogetherAsync(List<OutgoingMessage[]> events, CancellationToken stop)
    {
        try
        {
            var messages = events.ConvertAll(forms => forms[0]);
            await WriteAsync(messages, _call, stop).ConfigureAwait(false);
            events.ForEach(_ => EventDone?.Invoke());
        }
        catch (GossipException e) when (IsConflict(e) || BatchPublisher.IsAboutMessage(e))
        {
            foreach (var forms in events)
            {
                await PublishAloneAsync(forms, stop).ConfigureAwait(false);
                EventDone?.Invoke();
            }
        }
    }

    private async Task PublishAloneAsync(OutgoingMessage[] forms, CancellationToken stop)
    {
        foreach (var form in forms)
        {
            try
            {
                await WriteAsync([form], _call, stop).ConfigureAwait(false);
                return;
            }
            catch (GossipException e) when (IsConflict(e))
            {
                // The id is taken, so the other forms can only match that message and never write.
            }
        }

        // It may be the same event in a newer format, or another one. A duplicate is the lesser
        // harm.
        var withoutId = forms[0] with { MessageId = null };
        var call = _call with { HasPermanentIds = false };
        await WriteAsync([withoutId], call, stop).ConfigureAwait(false);
    }

    private async Task WriteAsync(
        List<OutgoingMessage> messages, PublishOptions call, CancellationToken stop)
    {
        var awaitsCopy = options.Acks is null
            && await INodeSource.FindAsync(publisher).WaitAsync(stop).ConfigureAwait(false)
                is { } node
            && AvailableCopy.IsNeeded(node, options.Topic);
        try
        {
            call = awaitsCopy ? AvailableCopy.Await(call) : call;
            await publisher.PublishBatchAsync(options.Topic, messages, call, stop)
                .ConfigureAwait(false);
        }
        catch (AcknowledgementException) when (awaitsCopy)
        {
            // The progress is one place, so a longer wait would hold up all later events. The
            // journal still has these.
        }
    }
}
