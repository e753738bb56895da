using System.Text.Json;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Verifies what is stored, and streams what is found as server-sent events: <c>progress</c> while
/// a topic is read, <c>topic</c> at its end.
/// </summary>
internal sealed class VerifyRoute(GossipNode node, ServerSentEventWriter pump)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/verify", VerifyAsync).ReadsBody().Needs(Scope.Admin);

    private async Task VerifyAsync(HttpContext context)
    {
        var request = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.VerifyRequestShape, "{\"topic\":NAME,\"peer\":DID}");
        var topic = request?.Topic is { } name ? Carried(context, name) : default(TopicName?);
        var peer = NodeRoutes.Peer(request?.Peer);
        await pump.RunAsync(
            context, "the peers are compared first", stop => node.VerifyAsync(topic, peer, stop),
            found => $"event: {(found.IsComplete ? "topic" : "progress")}\ndata: "
                + JsonSerializer.Serialize(
                    VerificationShape.Of(found), ApiJson.Shared.VerificationShape)
                + "\n\n");
    }

    /// <summary>Refuses an unknown topic before the stream has begun.</summary>
    private TopicName Carried(HttpContext context, string text)
    {
        text = PastedText.TrimTopic(text);
        var name = TopicName.Refusal(text) is { } reason
            ? throw ApiException.Invalid("topic-invalid", reason)
            : node.GetTopic(new(text)).Name;
        new TopicWarning(node).Add(context, name);
        return name;
    }
}
