using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>The route that sends a request to a topic's responder, and returns its reply.</summary>
internal sealed class RequestRoute(GossipNode node, GossipOptions options)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/topics/{name}/requests", Json(RequestAsync))
            .ReadsBody()
            .ReadsQuery(
                RequestQuery.Timeout, RequestQuery.ResponderWait, PublishQuery.Subject,
                RequestQuery.Header)
            .Needs(Scope.Publish);

    private async Task<ReplyShape> RequestAsync(HttpContext context)
    {
        // A token that may only publish must not learn what a topic's responders know.
        if (!ApiCaller.ScopesOf(context).HasFlag(Scope.Read))
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "scope-missing",
                "A request needs a token with both scopes publish and read.");
        }

        // Unlike the library, a request must not make the node join the topic.
        var topic = node.GetTopic(RequestParameters.Topic(context));
        var how = RequestQuery.Read(context.Request.Query);
        var request =
            await PublishBody.ReadOneAsync(context.Request, options, context.RequestAborted);
        var reply = await node.RequestMessageAsync<Payload, ReadOnlyMemory<byte>>(
            topic.Name.Value, request, how, context.RequestAborted);
        var (data, base64, headers) =
            ResponseMapper.Shape(new Payload(reply.Value, [.. reply.Headers]));
        return new(reply.Author, data, base64, headers);
    }
}
