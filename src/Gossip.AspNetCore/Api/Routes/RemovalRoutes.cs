using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that leave and purge topics, and report what retention cannot delete.</summary>
internal sealed class RemovalRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapDelete("/topics/{name}", Json(LeaveAsync))
            .WithMetadata(PathGuard.NoFinalSlash)
            .ReadsQuery("all", "force")
            .Needs(Scope.Admin);
        routes
            .MapPost(
                "/topics/{name}/purge", Json(context => RunAsync(context, node.PurgeTopicAsync)))
            .ReadsQuery("force")
            .Needs(Scope.Admin);
        routes.MapGet("/retention", Json(WarningsAsync)).Needs(Scope.Read);
        routes.MapPost("/applications/{application}/forget", Json(ForgetAsync))
            .ReadsQuery("force")
            .Needs(Scope.Admin);
    }

    /// <summary>Not cancelled with the request: a large topic takes longer than a client waits.
    /// </summary>
    private static async Task<TopicRemovalShape> RunAsync(
        HttpContext context, Func<string, bool, CancellationToken, Task<TopicRemoval>> remove)
    {
        var removal = await remove(
            RequestParameters.Topic(context).Value, RequestParameters.Flag(context, "force"),
            CancellationToken.None);
        return new(removal.Topic, removal.Messages, removal.Bytes, removal.RemainingMessages);
    }

    /// <summary>A proxy can drop the final slash, by which a resolved key .. is recognized.
    /// </summary>
    private Task<TopicRemovalShape> LeaveAsync(HttpContext context)
    {
        if (!RequestParameters.Flag(context, "force"))
        {
            RequestParameters.RequireAll(
                context, "This route deletes the whole topic on this node.",
                "To delete its messages and keep the topic, purge it instead.");
        }

        return RunAsync(context, node.LeaveTopicAsync);
    }

    private async Task<ForgottenShape> ForgetAsync(HttpContext context)
    {
        var application = ((string)context.Request.RouteValues["application"]!)
            .Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        return new(application, await node.ForgetApplicationAsync(
            application, RequestParameters.Flag(context, "force"), CancellationToken.None));
    }

    private async Task<RetentionShape> WarningsAsync(HttpContext context) => new(
    [
        .. (await node.GrowthWarningsAsync(context.RequestAborted))
            .Select(warning => new RetentionWarningShape(warning.Topic?.Value, warning.Text)),
    ]);
}
