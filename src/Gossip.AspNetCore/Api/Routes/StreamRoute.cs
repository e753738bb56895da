using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Messaging.Reading;
using Gossip.Actors.Messaging.Reading.Readers;
using Gossip.Actors.Messaging.Reading.Selection;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Streams a topic as server-sent events: every payload after a start, then new ones, each once,
/// and an event <c>end</c> where an author ended its log. The id of an event is its cursor, so a
/// broken stream resumes at any node. A reader that names a position or a subscription, which both
/// belong to this node, gets positions instead.
/// </summary>
internal sealed class StreamRoute(GossipNode node, ServerSentEventWriter pump, TimeProvider time)
{
    /// <summary>A stream that resumes has the node read at most so many entries again.</summary>
    private const int SilentEntriesMax = 1000;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/topics/{name}/stream", StreamAsync)
            .ReadsQuery([.. StartQuery.Names, .. FilterQuery.Names, "follow", "name", "reader"])
            .Needs(Scope.Read);

    private async Task StreamAsync(HttpContext context)
    {
        var (topic, stop) = (RequestParameters.Topic(context), context.RequestAborted);
        var query = new StartQuery(context.Request.Query);
        var follows = !context.Request.Query.ContainsKey("follow")
            || RequestParameters.Flag(context, "follow");
        var filter = FilterQuery.Read(context.Request.Query)?.ToFilter();
        string? lastId = context.Request.Headers["Last-Event-ID"];
        if (context.Request.Query["name"] is [{ } subscription])
        {
            if (!query.IsPlain || !follows)
            {
                throw ApiException.Invalid("query-invalid",
                    "A named subscription cannot be combined with cursor, since, last or follow.");
            }

            await StreamAsync(
                context, topic, subscription, lastId ?? context.Request.Query["after"],
                ReadPolicy.PositionStream with { Filter = filter });
            return;
        }

        var start = string.IsNullOrEmpty(lastId) ? query.Start(time)
            : query.UsesCursors ? StartAt.After(lastId)
            : StartQuery.After(lastId);
        var policy = query.UsesCursors ? ReadPolicy.Messages
            : query.HasPosition ? ReadPolicy.PositionStream
            : ReadPolicy.PortableStream;

        // The end of the topic, and so its last messages, are not known before the catch-up.
        if (!follows || start is StartAt.BeforeEnd { Messages: > 0 })
        {
            await node.WaitUntilAnswersAsync(topic, stop);
        }

        // A browser would not connect again after an error, so the opening waits too.
        var incoming = node.Incoming.Waiting(stop);
        var found = await incoming.FindStartAsync(topic, start, stop);
        using var progress = new ReaderProgress(ReaderKind.HttpStream, ClientOf(context));
        var session = await incoming.OpenAsync(
            topic, found, policy with { Filter = filter }, progress, stop);

        // Fails early: once a stream has begun, no HTTP status can report a refusal.
        await incoming.ReaderOf(topic).CheckAsync(topic, found.Offset.Position, stop);

        // A client sends Last-Event-ID only once it has got an id. Without this one, a stream from
        // "now" that breaks before its first payload would resume at a later "now".
        var position = ReadPosition.Of(found.Offset.Position, found.Offset.Messages);
        var opening = query.UsesCursors
            ? $"retry: 1000\nid: {session.Cursor}\nevent: {StreamEvents.Start}\ndata: {{}}\n\n"
            : $"id: {(policy.HasCursors ? session.Cursor : position.ToString())}\n\n";
        await pump.RunAsync(
            context, $"from {position}",
            ended => EventsAsync(follows
                ? session.FollowAsync(progress, ended)
                : session.ReadStoredAsync(progress, ended)),
            events => events, opening);
    }

    private static string ClientOf(HttpContext context) =>
        $"{context.Connection.RemoteIpAddress}:{context.Connection.RemotePort}";

    private static async IAsyncEnumerable<string> EventsAsync(
        IAsyncEnumerable<IncomingEntry> entries)
    {
        var silent = 0;
        await foreach (var entry in entries)
        {
            var events = Events(
                entry, ReadPosition.Of(entry.Position - 1, entry.FirstIndex),
                reportsPassed: ++silent >= SilentEntriesMax);

            // Without events, the writer sends its comments that keep the connection open.
            if (events.Length > 0)
            {
                silent = 0;
                yield return events;
            }
        }

        yield return $"event: {StreamEvents.CaughtUp}\ndata: {{}}\n\n";
    }

    /// <summary>
    /// Streams a named subscription: what it has not acknowledged, without payloads that its reader
    /// has already.
    /// </summary>
    private async Task StreamAsync(
        HttpContext context, TopicName topic, string name, string? asked, ReadPolicy policy)
    {
        var after = asked == "now"
            ? ReadPosition.AfterEntry(node.NewestOf(topic))
            : RequestParameters.After(asked);
        await node.Incoming.Waiting(context.RequestAborted).ReaderOf(topic)
            .CheckAsync(topic, after?.After ?? 0, context.RequestAborted);
        ApiCaller.CheckConsumer(context);
        RequestOrigin.RefuseEmbedded(context.Request);
        var reader = (string?)context.Request.Query["reader"] ?? ClientOf(context);
        var subscription = await node.SubscribeAsync(topic, name, reader, context.RequestAborted);
        await subscription.WaitUntilFreeAsync(context.RequestAborted);
        using var watch = HalfOpen.Watch(context, time);
        using var progress = new ReaderProgress(ReaderKind.Subscription, name);
        await pump.RunAsync(context, $"from {after ?? Stored()}",
            ended => ((IDurableSubscription)subscription).FollowAsync(policy, progress, ended),
            entry => Events(entry, SkippedOf(entry), reportsPassed: true));

        // Not read in advance: the subscription loads its position again when reading begins.
        ReadPosition Stored() =>
            ReadPosition.Of(subscription.Position, subscription.AcknowledgedPayloads);

        // An entry that was erased when half read still needs an event that can be acknowledged.
        ReadPosition SkippedOf(IncomingEntry entry) =>
            after is { } seen && seen.Covers(Stored().Position, Stored().Index) ? seen
            : entry.Payloads.IsEmpty ? ReadPosition.Start
            : Stored();
    }

    /// <summary>Writes the events of an entry, with cursors as ids if it has a mark.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="after">What the reader has already.</param>
    /// <param name="reportsPassed">Whether the reader is told if the last one is left out.</param>
    internal static string Events(
        IncomingEntry entry, ReadPosition after, bool reportsPassed = false)
    {
        var events = new StringBuilder();
        var shape = ResponseMapper.Shape(entry.Delivered, entry.Payloads, includes: _ => true);
        foreach (var item in ResponseMapper.Stream(shape)
            .Where(item => !after.Covers(item.Position, item.Index)))
        {
            if (item.Of == 0 || entry.Includes(item.Index))
            {
                Append(item.Of == 0 ? "end" : "payload", item);
            }
            else if (item.Index == item.Of - 1
                && (reportsPassed || (events.Length == 0 && shape.Missed is not null)))
            {
                Append(
                    StreamEvents.Passed,
                    item with
                    {
                        Of = 0,
                        Data = null,
                        Base64 = null,
                        Headers = null,
                        IdempotencyKey = null,
                    });
            }
        }

        return events.ToString();

        // The first event reports what was missed, also in the middle of an entry.
        void Append(string name, StreamShape item)
        {
            var shown = item with { Missed = events.Length == 0 ? shape.Missed : null };
            events
                .Append("id: ")
                .Append(entry.Mark.Source is not null
                    ? entry.Mark.CursorAfter(item.Index)
                    : new ReadPosition(item.Position, item.Index).ToString())
                .Append("\nevent: ").Append(name)
                .Append("\ndata: ")
                .Append(JsonSerializer.Serialize(shown, ApiJson.Shared.StreamShape))
                .Append("\n\n");
        }
    }
}
