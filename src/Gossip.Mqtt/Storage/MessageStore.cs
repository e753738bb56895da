using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Storage;

/// <summary>Reads the messages of the MQTT topic, in order or by their retained names.</summary>
internal sealed class MessageStore(ListenerContext context, ListenerTopic topic)
{
    private static readonly Dictionary<string, string> WithQos0 = new() { [MqttHeaders.Qos] = "0" };

    public LateArrivals Late { get; } = new(context);

    /// <summary>Returns the place after the newest message.</summary>
    public async Task<TopicPlace> FindEndAsync(CancellationToken stop)
    {
        var end = await ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
        return new(end.Position, await end.GetCursorAsync(stop).ConfigureAwait(false));
    }

    public static bool IsUnusableCursor(GossipException error) =>
        error.Code is GossipErrorCodes.CursorInvalid or GossipErrorCodes.CursorOtherNode
            or GossipErrorCodes.PositionAhead;

    /// <summary>Returns the place at which a stored session continues on this node.</summary>
    public async Task<TopicPlace> FindPlaceAsync(SessionRecord record, CancellationToken stop)
    {
        try
        {
            var at = await ResolveAsync(StartAt.After(record.Cursor), stop).ConfigureAwait(false);
            return new(at.Position, record.Cursor) { Stored = at };
        }
        catch (GossipException e) when (IsUnusableCursor(e))
        {
            context.Reports.Logger.CursorUnusable(record.Client, e.Message);
            return TopicPlace.Beginning;
        }
    }

    /// <summary>Returns the subscriptions of a stored session, with their starts on this node.
    /// </summary>
    public async Task<ImmutableArray<ClientSubscription>> ResumeSubscriptionsAsync(
        SessionRecord? record, CancellationToken stop)
    {
        var stored = record?.Subscriptions ?? [];
        var starts = new Dictionary<string, SubscriptionStart?>();
        foreach (var cursor in stored.Select(s => s.Start?.Cursor).OfType<string>().Distinct())
        {
            starts[cursor] = await FindStartAsync(cursor, stop).ConfigureAwait(false);
        }

        return
        [
            .. stored.Select(subscription => subscription with
            {
                Start = subscription.Start is { } start ? starts[start.Cursor] : null,
                MadeAt = record!.Listener == context.Id ? subscription.MadeAt : null,
            }),
        ];
    }

    /// <summary>Returns the same place with a cursor that covers nothing after it.</summary>
    public async Task<TopicPlace> ForAnySessionAsync(TopicPlace place, CancellationToken stop)
    {
        if (place.Stored is not { } stored)
        {
            return place;
        }

        var plain = await ResolveAsync(stored.FromPosition, stop).ConfigureAwait(false);
        return new(place.Next, await plain.GetCursorAsync(stop).ConfigureAwait(false));
    }

    public async Task<ResolvedStart> ResolveAsync(StartAt start, CancellationToken stop)
    {
        await topic.ThrowIfLeftAsync(stop).ConfigureAwait(false);
        return await context.Node.ResolveStartAsync(topic.Values.Topic, start, stop)
            .ConfigureAwait(false);
    }

    public Task ThrowIfLeftAsync(CancellationToken stop) => topic.ThrowIfLeftAsync(stop);

    /// <summary>Reads arrays, so that a queued message does not keep its whole entry alive.
    /// </summary>
    public IAsyncEnumerable<Message<byte[]>> ReadAsync(
        TopicPlace start, bool stopAtEnd, CancellationToken stop)
    {
        var options = new SubscribeOptions
        {
            Start = StartAt.After(start.Cursor),
            StopAtEnd = stopAtEnd,
        };
        return context.Node.SubscribeAsync<byte[]>(
            topic.Values.Topic, SharedReading.RepeatCopies(options), stop);
    }

    /// <summary>Places the message that the live reader has just received.</summary>
    public ValueTask<PlacedMessage?> PlaceLiveAsync(
        TopicPlace before, TopicPlace after, CancellationToken stop)
    {
        Late.Note(after.Last!);
        return PlaceAsync(before, after, isLive: true, stop);
    }

    /// <summary>Returns the message between two places, or null if it has no MQTT name.</summary>
    public ValueTask<PlacedMessage?> PlaceAsync(
        TopicPlace before, TopicPlace after, CancellationToken stop) =>
        PlaceAsync(before, after, isLive: false, stop);

    /// <summary>Adds the current value to a retained message that followed a newer one.</summary>
    public async ValueTask<PlacedMessage> CorrectAsync(PlacedMessage late, CancellationToken stop)
    {
        var none = ImmutableDictionary<string, string>.Empty;
        var current = await ReadCurrentAsync(late.Content.Name, none, stop).ConfigureAwait(false);
        return late with { Correction = current };
    }

    /// <summary>Returns the current values of names, and a deletion for each that has none.
    /// </summary>
    public async Task<List<Publication>> ReadCurrentAsync(
        IEnumerable<string> names, CancellationToken stop)
    {
        var values = new List<Publication>();
        foreach (var name in names)
        {
            values.Add(await ReadCurrentAsync(name, WithQos0, stop).ConfigureAwait(false));
        }

        return values;
    }

    /// <summary>Returns the next page of a scan, and its last name if more may follow.</summary>
    public async Task<(Publication[] Page, string? Last)> ReadRetainedAsync(
        RetainedScan scan, CancellationToken stop)
    {
        var filter = scan.Subscription.Filter;
        var reading = TopicFilter.IsValidName(filter)
            ? topic.Values.ListAsync(filter, scan.After, 1, stop)
            : topic.Values.ListMatchingAsync(filter, scan.After, RetainedQueue.PageSize, stop);
        var values = await reading.ConfigureAwait(false);
        var page = values.Where(value => TopicFilter.Matches(filter, value.Key))
            .Select(Publication.Of).OfType<Publication>();
        return ([.. page], values.Count == RetainedQueue.PageSize ? values[^1].Key : null);
    }

    private async ValueTask<PlacedMessage?> PlaceAsync(
        TopicPlace before, TopicPlace after, bool isLive, CancellationToken stop)
    {
        var message = after.Last!;
        if (Publication.Of(message, message.Value) is not { } content)
        {
            context.Reports.ReportNameless(message.Id, message.Subject);
            return null;
        }

        var placed = new PlacedMessage(content, before, after)
        {
            Lateness = Late.Judge(message),
            IsLive = isLive,
        };
        if (!content.IsRetained)
        {
            return placed;
        }

        var winner = await topic.Values.Winners().GetSupersedingAsync(message, stop)
            .ConfigureAwait(false);
        if (winner is null)
        {
            // A subscription that began without the current value needs it, however late it is.
            return placed.Lateness is null ? placed : placed with { Lateness = null };
        }

        if (await topic.Values.FollowsCurrentAsync(message, stop).ConfigureAwait(false))
        {
            // A value that has arrived meanwhile must not be sent ahead of its turn.
            var corrected = await CorrectAsync(placed, stop).ConfigureAwait(false);
            return await topic.Values.FollowsCurrentAsync(message, stop).ConfigureAwait(false)
                ? corrected
                : await PlaceAsync(before, after, isLive, stop).ConfigureAwait(false);
        }

        var current = await ReadCurrentAsync(content.Name, WithQos0, stop).ConfigureAwait(false);
        if (!isLive && content.Qos > 0 && Publication.QosIn(winner.Headers) == 0)
        {
            return placed with { SkippedValue = current };
        }

        return await FindLaterWriteAsync(message, stop).ConfigureAwait(false) is { } write
            ? placed with { LaterValue = (current, write) }
            : placed;
    }

    /// <summary>
    /// Looks up the winning write again, because it must not be older than the value that was just
    /// read. A copy from another node can be newer than all writes that this node has.
    /// </summary>
    private async ValueTask<Message<byte[]>?> FindLaterWriteAsync(
        Message<byte[]> message, CancellationToken stop)
    {
        var winner = await topic.Values.Winners().GetSupersedingAsync(message, stop)
            .ConfigureAwait(false);
        var isNewer = MqttHeaders.NumberIn(message.Headers, LatestHeaders.Version)
            > winner?.Version;
        return winner is null || isNewer ? null : new([]) { Slot = winner.Slot };
    }

    private async ValueTask<Publication> ReadCurrentAsync(
        string name, IReadOnlyDictionary<string, string> deletionHeaders, CancellationToken stop) =>
        Publication.Of(await topic.Values.GetAsync(name, stop).ConfigureAwait(false))
            ?? new(name, default, deletionHeaders) { IsRetained = true };

    /// <summary>Returns null for an unusable cursor, which can only cause further deliveries.
    /// </summary>
    private async Task<SubscriptionStart?> FindStartAsync(string cursor, CancellationToken stop)
    {
        try
        {
            var resolved = await ResolveAsync(StartAt.After(cursor), stop).ConfigureAwait(false);
            var end = await ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
            return new(cursor, end.Position) { Resolved = resolved };
        }
        catch (GossipException e) when (IsUnusableCursor(e))
        {
            return null;
        }
    }
}
