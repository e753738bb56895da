using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Storage;

/// <summary>Reads the messages of the MQTT topic, in order or by their retained names.</summary>
internal sealed class MessageStore(ListenerContext context, ListenerTopic topic)
{
    /// <summary>A subscription to many retained messages holds only one page at a time.</summary>
    private const int RetainedPage = 256;

    /// <summary>Returns the place after the newest message.</summary>
    public async Task<Bookmark> FindEndAsync(CancellationToken stop)
    {
        var end = await ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
        return new(end.Position, await end.GetCursorAsync(stop).ConfigureAwait(false));
    }

    public static bool IsUnusableCursor(GossipException error) =>
        error.Code is GossipErrorCodes.CursorInvalid or GossipErrorCodes.CursorOtherNode
            or GossipErrorCodes.PositionAhead;

    /// <summary>Returns the place at which a stored session continues on this node.</summary>
    public async Task<Bookmark> FindPlaceAsync(SessionRecord record, CancellationToken stop)
    {
        try
        {
            var at = await ResolveAsync(StartAt.After(record.Cursor), stop).ConfigureAwait(false);
            return new(at.Position, record.Cursor) { Stored = at };
        }
        catch (GossipException e) when (IsUnusableCursor(e))
        {
            context.Reports.Logger.CursorUnusable(record.Client, e.Message);
            return Bookmark.Beginning;
        }
    }

    /// <summary>Returns the same place with a cursor that covers nothing after it.</summary>
    public async Task<Bookmark> ForAnySessionAsync(Bookmark place, CancellationToken stop)
    {
        if (place.Stored is not { } stored)
        {
            return place;
        }

        var plain = await ResolveAsync(stored.FromPosition, stop).ConfigureAwait(false);
        return new(place.Next, await plain.GetCursorAsync(stop).ConfigureAwait(false));
    }

    public Task<ResolvedStart> ResolveAsync(StartAt start, CancellationToken stop) =>
        context.Node.ResolveStartAsync(topic.Values.Topic, start, stop);

    public Task ThrowIfLeftAsync(CancellationToken stop) => topic.ThrowIfLeftAsync(stop);

    /// <summary>Reads arrays, so that a queued message does not keep its whole entry alive.
    /// </summary>
    public IAsyncEnumerable<Message<byte[]>> ReadAsync(
        Bookmark start, bool stopAtEnd, CancellationToken stop) =>
        context.Node.SubscribeAsync<byte[]>(
            topic.Values.Topic,
            new() { Start = StartAt.After(start.Cursor), StopAtEnd = stopAtEnd }, stop);

    /// <summary>Returns the message between two places, or null if it has no MQTT name.</summary>
    public async ValueTask<PlacedMessage?> PlaceAsync(
        Bookmark before, Bookmark after, CancellationToken stop)
    {
        var message = after.Last!;
        if (Publication.Of(message, message.Value) is not { } content)
        {
            context.Reports.ReportNameless(message.Id, message.Subject);
            return null;
        }

        if (!content.IsRetained
            || !await topic.Values.FollowsCurrentAsync(message, stop).ConfigureAwait(false))
        {
            return new(content, before, after);
        }

        var current = await topic.Values.GetAsync(content.Name, stop).ConfigureAwait(false);
        var correction = Publication.Of(current)
            ?? new(content.Name, default, ImmutableDictionary<string, string>.Empty)
            {
                IsRetained = true,
            };
        return new(content, before, after) { Correction = correction };
    }

    /// <summary>Returns the next candidates of a scan, and their last name if more may follow.
    /// </summary>
    public async Task<(Publication[] Page, string? Last)> ReadRetainedAsync(
        RetainedScan scan, CancellationToken stop)
    {
        var filter = scan.Subscription.Filter;
        var limit = TopicFilter.IsValidName(filter) ? 1 : RetainedPage;
        var values = await topic.Values
            .ListAsync(TopicFilter.PrefixOf(filter), scan.After, limit, stop).ConfigureAwait(false);
        var page = values.Where(value => TopicFilter.Matches(filter, value.Key))
            .Select(Publication.Of).OfType<Publication>();
        return ([.. page], values.Count == RetainedPage ? values[^1].Key : null);
    }
}
