using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Storage;

/// <summary>Puts a connection's unfinished exchanges into its last record, and takes them out.
/// </summary>
internal sealed class ExchangeStore(
    ListenerContext context, ListenerTopic topic, MessageStore messages)
{
    /// <summary>Holds a full window of references and 1,024 unreleased ids.</summary>
    private const int BytesMax = 40 * 1024;

    /// <summary>The part of that for copies of messages that have no id.</summary>
    private const int CopyBytesMax = 12 * 1024;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>Stands for a message of which only the PUBREL is repeated.</summary>
    private static readonly Publication NoContent =
        new("", default, ImmutableDictionary<string, string>.Empty);

    /// <summary>Returns the last record with its exchanges and its final cursor.</summary>
    /// <param name="record">The record, with the cursor from this node's order.</param>
    /// <param name="unfinished">What the connection has left.</param>
    /// <param name="first">The cursors with which the connection began.</param>
    /// <param name="stop">Cancels the reads.</param>
    public async Task<SessionRecord> AddToAsync(
        SessionRecord record, UnfinishedExchanges unfinished, (string? Cursor, string Sent) first,
        CancellationToken stop)
    {
        var outbound = ToDeliveries(unfinished.Outbound);
        var exchanges = record.Exchanges! with
        {
            IsComplete = true,
            Inbound = unfinished.Inbound.ToStored(),
            Outbound = outbound,
            Doubted = unfinished.Doubted,
        };

        // The first cursors can cover messages that come later in this node's order.
        var earlierSent = first.Sent.Length > 0 ? first.Sent : first.Cursor;
        var sent = await UniteAsync(unfinished.Sent.Cursor, earlierSent, stop)
            .ConfigureAwait(false);
        if (!unfinished.DoubtedNames.IsEmpty
            && !await HasPassedAsync(unfinished.Sent, earlierSent, stop).ConfigureAwait(false))
        {
            record = record.WithCorrections(unfinished.DoubtedNames);
        }

        if (outbound.Any(delivery => delivery.HoldsCursor))
        {
            var cursor = await UniteAsync(record.Cursor, first.Cursor, stop)
                .ConfigureAwait(false);
            exchanges = exchanges with { SentCursor = sent };
            return Fit(record with { Cursor = cursor, Exchanges = exchanges });
        }

        return Fit(record with { Cursor = sent, Exchanges = exchanges });
    }

    /// <summary>Reads the unacknowledged messages of a record again.</summary>
    /// <returns>Null if one is gone, or if the client may no longer receive it.</returns>
    public async Task<UnfinishedExchanges?> TryLoadAsync(
        StoredExchanges exchanges, TopicPlace start, ClientRights rights, CancellationToken stop)
    {
        var window = new OutboundWindow(exchanges.Block);
        var entries = new Dictionary<EntryId, Payload?[]>();
        foreach (var delivery in exchanges.Outbound)
        {
            var message = delivery.IsReceived
                ? NoContent
                : start.Shortcut?.FindCopy(delivery.MessageId)
                    ?? await FindMessageAsync(delivery, entries, stop).ConfigureAwait(false);
            if (message is null || !(delivery.IsReceived || rights.Allows(message.Name)))
            {
                return null;
            }

            window.Add(new(message, delivery.Fields)
            {
                IsReceived = delivery.IsReceived,
                Inherited = delivery,
                Source = delivery.HoldsCursor ? new(message, start, start) : null,
            });
        }

        var sent = await TryResolveAsync(exchanges.SentCursor, stop).ConfigureAwait(false);
        var place = sent is null ? start : new(sent.Position, exchanges.SentCursor)
        {
            Stored = sent,
        };
        return new(new(exchanges.Inbound), window, place) { Doubted = exchanges.Doubted };
    }

    /// <summary>Returns a cursor that covers what either covers, or else the first one.</summary>
    public async Task<string> UniteAsync(string cursor, string? other, CancellationToken stop)
    {
        if (cursor == other
            || await TryResolveAsync(other, stop).ConfigureAwait(false) is not { } second)
        {
            return cursor;
        }

        var first = await TryResolveAsync(cursor, stop).ConfigureAwait(false);
        var union = first is null ? second : SharedReading.Union(first, second);
        return await union.GetCursorAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Returns a cursor that covers only what both cover.</summary>
    public async Task<string> IntersectAsync(string cursor, string other, CancellationToken stop) =>
        await TryResolveAsync(cursor, stop).ConfigureAwait(false) is { } first
        && await TryResolveAsync(other, stop).ConfigureAwait(false) is { } second
            ? await SharedReading.Intersect(first, second).GetCursorAsync(stop)
                .ConfigureAwait(false)
            : TopicPlace.Beginning.Cursor;

    /// <summary>Returns null for a cursor that is missing, empty or unusable.</summary>
    public async Task<ResolvedStart?> TryResolveAsync(string? cursor, CancellationToken stop)
    {
        try
        {
            return string.IsNullOrEmpty(cursor)
                ? null
                : await messages.ResolveAsync(StartAt.After(cursor), stop).ConfigureAwait(false);
        }
        catch (GossipException e) when (MessageStore.IsUnusableCursor(e))
        {
            return null;
        }
    }

    private static ImmutableArray<StoredDelivery> ToDeliveries(OutboundWindow window)
    {
        var deliveries = ImmutableArray.CreateBuilder<StoredDelivery>();
        var room = CopyBytesMax;
        foreach (var sent in window.Messages.OrderBy(message => message.Sequence))
        {
            var (message, source) = (sent.Message, sent.Source);
            var delivery = new StoredDelivery(sent.Fields, sent.IsReceived)
            {
                HoldsCursor = source is not null,
                ExpiresAt = message.ExpiresAt,
            };
            var id = sent.Inherited?.MessageId
                ?? (source?.Content == message ? source.After.Last?.Id : null);
            var size = message.Size + message.Name.Length;
            if (sent.IsReceived || id is [_, ..])
            {
                deliveries.Add(delivery with { MessageId = sent.IsReceived ? "" : id! });
            }
            else if (size <= room)
            {
                room -= size;
                var copy = new ClientMessage(
                    message.Name, message.Payload, message.Headers, message.IsRetained, null);
                deliveries.Add(delivery with { Copy = copy });
            }
            else
            {
                var name = message.IsRetained ? message.Name : "";
                deliveries.Add(delivery with { RetainedName = name });
            }
        }

        return deliveries.DrainToImmutable();
    }

    /// <summary>Returns whether a session has read all the messages that a cursor covers.
    /// </summary>
    private async Task<bool> HasPassedAsync(
        TopicPlace place, string? cursor, CancellationToken stop) =>
        place.IsOfOwnReading
        && await TryResolveAsync(place.Cursor, stop).ConfigureAwait(false) is { } read
        && await TryResolveAsync(cursor, stop).ConfigureAwait(false) is { } covered
        && await SharedReading.CoversAsync(read, covered, stop).ConfigureAwait(false);

    private SessionRecord Fit(SessionRecord record)
    {
        var exchanges = record.Exchanges!;
        if (exchanges is { Inbound: [], Outbound: [] }
            || (HandoverSections.SizeOf(exchanges) <= BytesMax && FitsPayload(record)))
        {
            return record;
        }

        context.Reports.ReportRefusal(
            record.Client, Reason.QuotaExceeded,
            "Its unfinished exchanges do not fit into its record, so their messages may repeat.");
        var reduced = (record with { Exchanges = exchanges with { Inbound = [] } })
            .WithoutOutbound();
        return FitsPayload(reduced) ? reduced : reduced with
        {
            Corrections = record.Corrections,
            Subscriptions = [.. record.Subscriptions.Select(RestartScanIfAffected)],
        };

        ClientSubscription RestartScanIfAffected(ClientSubscription subscription) =>
            exchanges.ValueNames.Any(name => TopicFilter.Matches(subscription.Filter, name))
                ? subscription.RestartScan()
                : subscription;
    }

    private bool FitsPayload(SessionRecord record) =>
        SessionRecordFormat.Encode(record).Length <= context.PayloadLimit;

    /// <summary>
    /// A handover waits only for finished writes. The client may have got a message that the other
    /// node was still replicating.
    /// </summary>
    private async Task WaitForEntryAsync(EntryId id, CancellationToken stop)
    {
        var (node, options, time, _) = context;
        var start = time.GetTimestamp();
        while (topic.HasPeer && time.GetElapsedTime(start) < options.HandoverTimeout / 2
            && await NodeStore.FindEntryAsync(node, id, stop).ConfigureAwait(false) is null)
        {
            await Task.Delay(PollInterval, time, stop).ConfigureAwait(false);
        }
    }

    private async Task<Publication?> FindMessageAsync(
        StoredDelivery delivery, Dictionary<EntryId, Payload?[]> entries,
        CancellationToken stop)
    {
        if (delivery.Copy is { } copy)
        {
            return new(copy.Name, copy.Payload, copy.Headers)
            {
                IsRetained = copy.IsRetained,
                ExpiresAt = delivery.ExpiresAt,
            };
        }

        if (delivery.RetainedName is [_, ..] name)
        {
            // A value that has been deleted since is repeated as an empty message.
            return (await messages.ReadCurrentAsync([name], stop).ConfigureAwait(false))[0];
        }

        if (StoredMessageId.Parse(delivery.MessageId) is not { } id)
        {
            return null;
        }

        if (!entries.TryGetValue(id.Entry, out var payloads))
        {
            await WaitForEntryAsync(id.Entry, stop).ConfigureAwait(false);
            payloads = entries[id.Entry] = await id
                .ReadEntryAsync(context.Node, topic.Values.Topic, stop).ConfigureAwait(false);
        }

        return payloads.ElementAtOrDefault(id.Index) is { } payload
            ? Publication.Of(payload, delivery.ExpiresAt)
            : null;
    }
}
