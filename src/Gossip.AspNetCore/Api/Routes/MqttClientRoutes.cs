using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;
using static Gossip.AspNetCore.Api.RequestParameters;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that list, show and disconnect MQTT clients, and delete their sessions.
/// </summary>
/// <remarks>The id is in the query, because a path cannot contain the ids . and ..</remarks>
internal sealed class MqttClientRoutes(GossipNode node)
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        string[] ofClient = ["id", "user", "topic"];
        routes.MapGet("/mqtt/clients", Json(ListAsync))
            .ReadsQuery("search", "state", "user", "topic", "next", "limit")
            .Needs(Scope.Read);
        routes.MapGet("/mqtt/client", Json(ShowAsync)).ReadsQuery(ofClient).Needs(Scope.Read);
        routes.MapPost("/mqtt/client/disconnect", Json(DisconnectAsync))
            .ReadsQuery(ofClient)
            .Needs(Scope.Admin);
        routes.MapPost("/mqtt/client/delete-session", Json(DeleteSessionAsync))
            .ReadsQuery(ofClient)
            .Needs(Scope.Admin);
    }

    private static MqttClientState? StateIn(HttpContext context) =>
        Parameter(context, "state") switch
        {
            null => null,
            "connected" => MqttClientState.Connected,
            "absent" => MqttClientState.Absent,
            "unreachable" => MqttClientState.Unreachable,
            var other => throw ApiException.Invalid(
                "query-invalid",
                $"The parameter state must be connected, absent or unreachable, not '{other}'."),
        };

    private static MqttClientResultShape ShapeOf(MqttClientResult result) =>
        new(result.Id, result.User, result.WasConnected, result.ReachedAllNodes);

    private Task<MqttClientPageShape> ListAsync(HttpContext context)
    {
        var page = FindListener(context).ListClients(new()
        {
            Search = Parameter(context, "search"),
            State = StateIn(context),
            User = Parameter(context, "user"),
            After = Parameter(context, "next"),
            Limit = RequestParameters.Limit(context, PageDefault, PageMax),
        });
        return Task.FromResult(new MqttClientPageShape(
            [.. page.Clients.Select(MqttClientShape.Of)], page.Total, page.Next));
    }

    private Task<MqttClientDetailsShape> ShowAsync(HttpContext context)
    {
        var client = FindListener(context).GetClient(IdIn(context), Parameter(context, "user"));
        return Task.FromResult(new MqttClientDetailsShape(
            MqttClientShape.Of(client),
            [.. client.Subscriptions.Select(s => new MqttSubscriptionShape(s.Filter, s.Qos))]));
    }

    private async Task<MqttClientResultShape> DisconnectAsync(HttpContext context) =>
        ShapeOf(await FindListener(context).DisconnectClientAsync(
            IdIn(context), Parameter(context, "user"), context.RequestAborted));

    private async Task<MqttClientResultShape> DeleteSessionAsync(HttpContext context) =>
        ShapeOf(await FindListener(context).DeleteSessionAsync(
            IdIn(context), Parameter(context, "user"), context.RequestAborted));

    /// <summary>The label of an owned topic is enough to name it.</summary>
    private IMqttClientAdministration FindListener(HttpContext context)
    {
        var (all, topic) = (node.Mqtt.Listeners, Parameter(context, "topic"));
        var found = all.Where(listener => topic is null || listener.Topic == topic).ToList();
        found = found.Count > 0 ? found : [.. all.Where(l => l.Topic.Split('@')[0] == topic)];
        var topics = string.Join(", ", all.Select(listener => listener.Topic));
        return found switch
        {
            [var only] => only,
            [] => throw ApiException.Missing("mqtt-listener-unknown", all.IsEmpty
                ? "This node runs no MQTT listener. Ask a node that runs one."
                : $"This node has no MQTT listener for '{topic}'. It has these topics: {topics}."),
            _ => throw ApiException.Invalid(
                "mqtt-listener-ambiguous",
                $"This node runs several MQTT listeners. Specify one of these topics: {topics}."),
        };
    }
}
