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
        context => pump.RunAsync(context, "from now on", node.WatchAsync, happened =>
        {
            var shape = EventMapper.Shape(
                happened, time.GetUtcNow().ToUnixTimeMilliseconds());
            return $"event: {shape.Event}\ndata: "
                + $"{JsonSerializer.Serialize(shape, EventJson.Shared.EventShape)}\n\n";
        })).Needs(Scope.Read);
}
