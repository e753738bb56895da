using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes with which an operator enables and maintains a latest-value topic.</summary>
internal sealed class LatestTopicRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/topics/{name}/latest", Json(StatusAsync)).Needs(Scope.Read);
        routes.MapPost("/topics/{name}/latest/enable", Json(EnableAsync))
            .ReadsQuery("force")
            .Needs(Scope.Admin);
        routes.MapPost("/topics/{name}/latest/snapshot", Json(SnapshotAsync))
            .ReadsQuery("accept-gap")
            .Needs(Scope.Admin);
    }

    /// <summary>
    /// Returns the values of a request's topic. It never opts the node in, because that makes the
    /// node delete messages, which only an administrator may decide.
    /// </summary>
    public Task<ILatestValues<ReadOnlyMemory<byte>>> OpenAsync(
        HttpContext context, LatestOptions? options = null)
    {
        var topic = DurableTopicOf(context);
        return IsEnabled(topic)
            ? node.OpenLatestAsync(topic.Value, options, context.RequestAborted)
            : throw new ApiException(StatusCodes.Status409Conflict, "latest-not-enabled",
                $"This node does not keep the latest values of topic '{topic}'. Add the topic to "
                + "the setting latest-topics, or run: "
                + ShellCommand.Format("gossip latest enable", [topic.Value]));
    }

    private static TopicName DurableTopicOf(HttpContext context)
    {
        var topic = RequestParameters.Topic(context);
        DurableFeature.LatestValues.ThrowIfInMemory(topic.Value);
        return topic;
    }

    private bool IsEnabled(TopicName name) =>
        node.Find(name) is { } topic && node.Latest.Find(topic.Id) is not null;

    private async Task<LatestStatusShape> StatusAsync(HttpContext context)
    {
        var values = await OpenAsync(context);
        return LatestStatusShape.Of(await values.GetStatusAsync(context.RequestAborted));
    }

    private async Task<LatestStatusShape> EnableAsync(HttpContext context)
    {
        var topic = node.GetTopic(DurableTopicOf(context));
        var isForced = RequestParameters.Flag(context, "force");
        await node.Latest.EnableAsync(
            topic, new() { AllowMessagesWithoutKey = isForced }, waits: true,
            context.RequestAborted);
        return await StatusAsync(context);
    }

    private async Task<LatestStatusShape> SnapshotAsync(HttpContext context)
    {
        var values = await OpenAsync(context);
        await values.SnapshotAsync(
            RequestParameters.Flag(context, "accept-gap"), CancellationToken.None);
        return await StatusAsync(context);
    }
}
