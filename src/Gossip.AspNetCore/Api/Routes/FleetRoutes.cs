using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that add, remove and list the sites of a hub.</summary>
internal sealed class FleetRoutes(GossipNode node)
{
    /// <summary>Enough for 5,000 sites with two nodes, which is more than a hub serves.</summary>
    private const int SitesBytesMax = 1024 * 1024;

    // A change is not cancelled with its request, so that a disconnect does not leave it half done.
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/fleet/sites", Json(ListAsync)).Needs(Scope.Read);
        routes.MapPost("/fleet/sites", Json(AddAsync)).ReadsQuery("readmit", "force").ReadsBody()
            .Needs(Scope.Admin);
        routes.MapPost("/fleet/sites/{site}/remove", Json(RemoveAsync)).ReadsBody()
            .Needs(Scope.Admin);
        routes.MapPost("/fleet/take-over", Json(async _ =>
            new FleetTakenOverShape(await node.Fleet.TakeOverAsync(CancellationToken.None))))
            .Needs(Scope.Admin);
    }

    private async Task<SitesShape> ListAsync(HttpContext context) =>
        new([.. (await node.Fleet.ListAsync(context.RequestAborted)).Select(SiteShape.Of)]);

    private async Task<SitesAddedShape> AddAsync(HttpContext context)
    {
        const string Expected = """{"sites":[{"name":NAME,"nodes":[DID]}]}""";
        var asked = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.AddSitesShape, Expected, SitesBytesMax);
        var sites = asked?.Sites
            ?? throw ApiException.Invalid("body-invalid", $"Expected {Expected}.");
        var (changed, skipped) = await node.Fleet.AddAsync(
            [.. sites.Select(site => new FleetSite(site?.Name ?? "", site?.Nodes ?? []))],
            RequestParameters.Flag(context, "readmit"), RequestParameters.Flag(context, "force"),
            CancellationToken.None);
        return new(changed, sites.Length - changed) { Skipped = skipped is [] ? null : skipped };
    }

    private async Task<SiteRemovedShape> RemoveAsync(HttpContext context)
    {
        var site = (string)context.Request.RouteValues["site"]!;
        var asked = await PolicyRoutes.ReadAsync(
            context, ApiJson.Shared.RemoveSiteShape, """{} or {"nodes":[DID]}""");
        var warning = node.Fleet.WarningForRemoval(site, asked.Nodes);
        return new(site, await node.Fleet.RemoveAsync(site, asked.Nodes, CancellationToken.None))
        {
            Warning = warning,
        };
    }
}
