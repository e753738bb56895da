using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for peers: list, pardon, block, unblock and remove them.</summary>
internal sealed class PeerRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/peers", Json(ListAsync)).Needs(Scope.Read);
        routes.MapPost("/peers/{did}/pardon", Json(context => JudgeAsync(
            context, "pardoned", did => node.PardonAsync(did, context.RequestAborted))))
            .Needs(Scope.Admin);
        routes.MapPost("/peers/{did}/block", Json(context => JudgeAsync(
            context, "blocked", async did => await node.BlockAsync(
                did, await ReasonAsync(context), context.RequestAborted))))
            .ReadsBody()
            .Needs(Scope.Admin);
        routes.MapPost("/peers/{did}/unblock", Json(context => JudgeAsync(
            context, "unblocked", did => node.UnblockAsync(did, context.RequestAborted))))
            .Needs(Scope.Admin);
        routes.MapPost("/peers/{address}/remove", Json(RemoveAsync)).Needs(Scope.Admin);
    }

    private Task<RemovedShape> RemoveAsync(HttpContext context)
    {
        var address = ((string)context.Request.RouteValues["address"]!).Trim();
        node.RemovePeer(address);
        return Task.FromResult(new RemovedShape(address, true));
    }

    private Task<PeersShape> ListAsync(HttpContext context) => Task.FromResult(new PeersShape(
        [.. node.Peers()
            .OrderBy(peer => peer.Did, StringComparer.Ordinal)
            .ThenBy(peer => peer.Address, StringComparer.Ordinal)
            .Select(PeerShape.Of)],
        node.Status().Cluster));

    /// <summary>Decides about a peer; answers with its reputation before that.</summary>
    private static async Task<JudgementShape> JudgeAsync(
        HttpContext context, string decided, Func<Did, Task<PeerReputation>> decide)
    {
        var text = (string)context.Request.RouteValues["did"]!;
        return PastedText.TryParseDid(text, out var did, out var reason)
            ? new(did.ToString(), decided, PeerShape.Of(await decide(did)))
            : throw ApiException.Invalid("peer-invalid", $"'{text}': {reason}");
    }

    /// <summary>Reads the operator's reason for a block, which is optional.</summary>
    internal static async Task<string> ReasonAsync(HttpContext context) =>
        (await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.BlockRequestShape, "{\"reason\":TEXT}"))?.Reason
        ?? "no reason given";
}
