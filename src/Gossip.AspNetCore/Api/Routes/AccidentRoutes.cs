using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that deal with withdrawn messages, and that confirm the node's clock.</summary>
internal sealed class AccidentRoutes(GossipNode node)
{
    private const string Withdrawn = "/topics/{name}/withdrawn";

    // A change is not cancelled with its request, so that a disconnect does not leave it half done.
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/withdrawn", Json(ListAsync)).Needs(Scope.Read);
        routes.MapGet(Withdrawn, Json(ReadAsync)).ReadsQuery("author", "next").Needs(Scope.Read);
        routes.MapPost(
            $"{Withdrawn}/republish",
            Json(context => SettleAsync(context, node.Withdrawn.RepublishAsync)))
            .ReadsQuery("author").Needs(Scope.Admin);
        routes.MapPost(
            $"{Withdrawn}/discard",
            Json(context => SettleAsync(context, node.Withdrawn.DiscardAsync)))
            .ReadsQuery("author").Needs(Scope.Admin);
        routes.MapPost(
            "/clock/confirm",
            Json(_ => Task.FromResult(new ClockConfirmedShape(node.ConfirmClock()))))
            .Needs(Scope.Admin);
    }

    private static async Task<WithdrawnSettledShape> SettleAsync(
        HttpContext context, Func<string, string?, CancellationToken, Task<long>> settle)
    {
        var topic = RequestParameters.Topic(context).Value;
        return new(topic, await settle(topic, AuthorIn(context), CancellationToken.None));
    }

    private static string? AuthorIn(HttpContext context) =>
        (string?)context.Request.Query["author"] is not { } text ? null
        : PastedText.TryParseDid(text, out var did, out var reason) ? $"{did}"
        : throw ApiException.Invalid("did-invalid", $"The author is not a valid DID. {reason}");

    private async Task<WithdrawalsShape> ListAsync(HttpContext context)
    {
        var all = await node.Withdrawn.ListAsync(context.RequestAborted);
        return new([.. all.Select(WithdrawalShape.Of)]);
    }

    private async Task<WithdrawnPageShape> ReadAsync(HttpContext context)
    {
        var (messages, next) = await node.Withdrawn.ReadPageAsync(
            RequestParameters.Topic(context).Value, AuthorIn(context),
            $"{context.Request.Query["next"]}", context.RequestAborted);
        return new([.. messages.Select(WithdrawnMessageShape.Of)], next);
    }
}
