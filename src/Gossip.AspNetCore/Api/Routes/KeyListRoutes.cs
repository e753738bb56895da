using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that list the keys of values, counters and sets, a page at a time.</summary>
internal sealed class KeyListRoutes(GossipNode node, BuiltInEntities builtIn)
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    /// <summary>Keys whose state is computed at once, while commands wait.</summary>
    private const int StepKeys = 64;

    /// <summary>Limits the work of one request in a topic with very many deleted keys.</summary>
    private const int StepsMax = 256;

    public void Map(IEndpointRouteBuilder routes)
    {
        Map<KeyValue>(
            routes, "keys", state => !((MultiValueRegister<string>)state).Versions.IsEmpty);
        Map<KeyCounter>(routes, "counters", _ => true);
        Map<KeySet>(routes, "sets", state => ((ObservedRemoveSet<string>)state).Elements.Any());
    }

    private void Map<T>(IEndpointRouteBuilder routes, string kind, Func<object, bool> exists)
        where T : ReplicatedEntity, new() => routes
        .MapGet($"/topics/{{name}}/{kind}", Json(context => ListAsync<T>(context, exists)))
        .ReadsQuery("prefix", "after-key", "limit")
        .Needs(Scope.Read);

    private async Task<KeysShape> ListAsync<T>(HttpContext context, Func<object, bool> exists)
        where T : ReplicatedEntity, new()
    {
        var (topic, query) = (RequestParameters.Topic(context), context.Request.Query);
        var limit = RequestParameters.Limit(context, PageDefault, PageMax);
        if (await builtIn.IsUnusedForAsync(context, topic))
        {
            return new(topic.Value, [], null);
        }

        var entities = await builtIn.GetAsync<T>(topic, context.RequestAborted);
        node.ThrowIfActorsAreStarting(topic);
        var keys = new List<string>();
        var next = (string?)query["after-key"] ?? "";
        for (var step = 0; next is not null && keys.Count < limit && step < StepsMax; step++)
        {
            var list = new EntityMessage.ListIds(
                (string?)query["prefix"] ?? "", next, Math.Min(StepKeys, limit - keys.Count),
                exists);
            var page = await entities.AskAsync<EntityMessage.IdPage>(
                "", list, context.RequestAborted);
            keys.AddRange(page.Ids);
            next = page.Next;
        }

        return new(topic.Value, [.. keys], next);
    }
}
