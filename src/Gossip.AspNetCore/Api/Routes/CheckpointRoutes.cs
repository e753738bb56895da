using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that list the checkpoints of entities, and accept withdrawn ones.</summary>
internal sealed class CheckpointRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/checkpoints", Json(ListAsync)).Needs(Scope.Read);
        routes.MapPost("/topics/{name}/accept-checkpoints", Json(AcceptAsync))
            .ReadsBody().Needs(Scope.Admin);
    }

    private static CheckpointShape Shape(TopicName topic, CheckpointStatus checkpoint) => new(
        topic.Value, checkpoint.Type, checkpoint.Id, checkpoint.Author.ToString(),
        checkpoint.Entities, ApiJson.NameOf(checkpoint.State),
        [.. checkpoint.Missing.Select(d => d.ToString())]);

    private async Task<CheckpointsShape> ListAsync(HttpContext context)
    {
        var (all, stop) = (new List<CheckpointShape>(), context.RequestAborted);
        foreach (var topic in (await node.TopicsAsync(stop)).Where(t => !t.Name.IsPublic))
        {
            var checkpoints = await node.CheckpointsAsync(topic.Name, stop);
            all.AddRange(checkpoints.Select(checkpoint => Shape(topic.Name, checkpoint)));
        }

        return new([.. all]);
    }

    /// <summary>It is not cancelled with its request, which would leave half a copy.</summary>
    private async Task<CheckpointsShape> AcceptAsync(HttpContext context)
    {
        var topic = RequestParameters.Topic(context);
        var asked = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.AcceptCheckpointsShape, "{\"from\":DID}");
        var from = asked?.From is { } text ? PolicyRoutes.DidOf(text) : null;
        var accepted = asked?.SkipMissing is not { } type
            ? await node.AcceptCheckpointsAsync(topic, from, CancellationToken.None)
            : from is null
                ? [await node.SkipMissingEventsAsync(topic, type, CancellationToken.None)]
                : throw ApiException.Invalid(
                    "body-invalid", "Specify either from or skipMissing, but not both.");
        return new([.. accepted.Select(checkpoint => Shape(topic, checkpoint))]);
    }
}
