using System.Text.Json;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Streams the node's events from now on as server-sent events. Events that a slow reader misses
/// are counted, not kept; a broken stream does not resume.
/// </summary>
internal sealed class EventRoute(GossipNode node, ServerSentEventWriter pump, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/events",
        context => pump.RunAsync(
            context, "from now on", stop => WatchAsync(context, stop),
            shape => $"event: {shape.Event}\ndata: "
                + $"{JsonSerializer.Serialize(shape, EventJson.Shared.EventShape)}\n\n"))
        .Needs(Scope.Read);

    /// <summary>A token that is limited to topics gets only the events of those.</summary>
    private IAsyncEnumerable<EventShape> WatchAsync(HttpContext context, CancellationToken stop) =>
        node.WatchAsync(stop)
            .Select(raised => EventMapper.Shape(raised, time.GetUtcNow().ToUnixTimeMilliseconds()))
            .Where(shape => shape.Missed is not null || TopicLimit.Allows(context, shape.Topic));
}
