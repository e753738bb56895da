using System.Text;
using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Streams a topic as server-sent events: every payload after a cursor, then new ones, each once,
/// and an event <c>end</c> where an author ended its log. The id of an event is its cursor, so a
/// broken stream resumes without loss and without a duplicate.
/// </summary>
internal sealed class StreamRoute(GossipNode node, ServerSentEventWriter pump, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/topics/{name}/stream", StreamAsync)
            .ReadsQuery("after", "name", "reader")
            .Needs(Scope.Read);

    private async Task StreamAsync(HttpContext context)
    {
        var name = RequestParameters.Topic(context);
        var topic = await TopicRoutes.TopicAsync(node, name, context.RequestAborted);
        string? asked = context.Request.Headers["Last-Event-ID"];
        asked ??= context.Request.Query["after"];
        var after =
            asked == "now" ? Cursor.AfterEntry(topic.Position) : RequestParameters.After(asked);

        // Fails early: once a stream has begun, no HTTP status can report a refusal.
        await node.ReadAsync(name, after?.After ?? 0, 0, context.RequestAborted);
        if (context.Request.Query["name"] is [{ } subscription])
        {
            await StreamAsync(context, name, subscription, after);
            return;
        }

        var start = after ?? Cursor.Start;
        await pump.RunAsync(context, $"from {start}",
            stop => node.SubscribeAsync(name, start.After, stop), entry => Events(entry, start));
    }

    /// <summary>
    /// Streams a named subscription: what it has not acknowledged, without payloads that its reader
    /// has already.
    /// </summary>
    private async Task StreamAsync(
        HttpContext context, TopicName topic, string name, Cursor? after)
    {
        Caller.CheckConsumer(context);
        RequestOrigin.RefuseEmbedded(context.Request);
        var reader = (string?)context.Request.Query["reader"]
            ?? $"{context.Connection.RemoteIpAddress}:{context.Connection.RemotePort}";
        var subscription = await node.SubscribeAsync(topic, name, reader, context.RequestAborted);
        await subscription.WaitUntilFreeAsync(context.RequestAborted);
        using var watch = HalfOpen.Watch(context, time);
        await pump.RunAsync(context, $"from {after ?? Stored()}",
            subscription.ReadAsync, entry => Events(entry, SkippedOf(entry)));

        // Not read in advance: the subscription loads its position again when reading begins.
        Cursor Stored() => Cursor.Of(subscription.Position, subscription.AcknowledgedPayloads);

        // An entry that was erased when half read still needs an event that can be acknowledged.
        Cursor SkippedOf(DeliveredEntry entry) =>
            after is { } seen && seen.Covers(Stored().Position, Stored().Index) ? seen
            : entry.Entry.Payloads.IsEmpty ? Cursor.Start
            : Stored();
    }

    internal static string Events(DeliveredEntry entry, Cursor after)
    {
        var events = new StringBuilder();
        foreach (var item in ResponseMapper.Stream(ResponseMapper.Shape(entry)))
        {
            if (!after.Covers(item.Position, item.Index))
            {
                events
                    .Append("id: ").Append(new Cursor(item.Position, item.Index))
                    .Append("\nevent: ").Append(item.Of == 0 ? "end" : "payload")
                    .Append("\ndata: ")
                    .Append(JsonSerializer.Serialize(item, ApiJson.Shared.StreamShape))
                    .Append("\n\n");
            }
        }

        return events.ToString();
    }
}
