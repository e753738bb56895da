using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Gossip.Host.Tests.Api;

/// <summary>Which scope does each route need? A new route is a new line here.</summary>
public sealed class ScopeTests
{
    private static readonly string[] Expected =
    [
        "DELETE /topics/{name}/delayed/{id}: Publish",
        "DELETE /topics/{name}/groups/{group}: Admin",
        "DELETE /topics/{name}/keys/{key}: Publish",
        "DELETE /topics/{name}/latest/values/{key}: Publish",
        "DELETE /topics/{name}/subscriptions/{subscription}: Admin",
        "DELETE /topics/{name}: Admin",
        "DELETE /trust/{did}: Admin",
        "GET /: Open",
        "GET /actors: Read",
        "GET /checkpoints: Read",
        "GET /closures: Read",
        "GET /dashboard/stream: Read",
        "GET /dashboard/topics/{name}/groups/{group}/dead-letters: Read",
        "GET /dashboard/topics/{name}/messages/{at}: Read",
        "GET /dashboard/topics/{name}/messages: Read",
        "GET /dashboard/{file?}: Open",
        "GET /diagnosis: Read",
        "GET /entries/{id}: Read",
        "GET /events: Read",
        "GET /find: Read",
        "GET /fleet/sites: Read",
        "GET /groups: Read",
        "GET /limits: Read",
        "GET /metrics: Read",
        "GET /missing: Read",
        "GET /mqtt/client: Read",
        "GET /mqtt/clients: Read",
        "GET /names: Read",
        "GET /openapi.json: Read",
        "GET /peers: Read",
        "GET /retention: Read",
        "GET /search: Read",
        "GET /status/actors: Read",
        "GET /status: Read",
        "GET /subscriptions: Read",
        "GET /topic-changes: Read",
        "GET /topics/{name}/causality: Read",
        "GET /topics/{name}/counters/{key}: Read",
        "GET /topics/{name}/counters: Read",
        "GET /topics/{name}/delayed: Read",
        "GET /topics/{name}/entities/{type}/{id}: Read",
        "GET /topics/{name}/entries: Read",
        "GET /topics/{name}/groups/{group}/dead-letters: Read",
        "GET /topics/{name}/groups/{group}/failing: Read",
        "GET /topics/{name}/groups/{group}: Read",
        "GET /topics/{name}/groups: Read",
        "GET /topics/{name}/keys/{key}: Read",
        "GET /topics/{name}/keys: Read",
        "GET /topics/{name}/lanes: Read",
        "GET /topics/{name}/latest/values/{key}: Read",
        "GET /topics/{name}/latest/values: Read",
        "GET /topics/{name}/latest/watch: Read",
        "GET /topics/{name}/latest: Read",
        "GET /topics/{name}/policy: Read",
        "GET /topics/{name}/sets/{key}: Read",
        "GET /topics/{name}/sets: Read",
        "GET /topics/{name}/stream: Read",
        "GET /topics/{name}/subscriptions: Read",
        "GET /topics/{name}/watch/{key}: Read",
        "GET /topics/{name}/withdrawn: Read",
        "GET /topics/{name}: Read",
        "GET /topics: Read",
        "GET /trace: Read",
        "GET /trust/{did}: Read",
        "GET /trust: Read",
        "GET /version: Read",
        "GET /withdrawn: Read",
        "GET HEAD /healthz: Open",
        "GET HEAD /readyz: Open",
        "POST /applications/{application}/forget: Admin",
        "POST /checks: Admin",
        "POST /clock/confirm: Admin",
        "POST /entries/{id}/erase: Admin",
        "POST /fleet/sites/{site}/remove: Admin",
        "POST /fleet/sites: Admin",
        "POST /fleet/take-over: Admin",
        "POST /key/rotate: Admin",
        "POST /mqtt/client/delete-session: Admin",
        "POST /mqtt/client/disconnect: Admin",
        "POST /peers/{address}/remove: Admin",
        "POST /peers/{did}/block: Admin",
        "POST /peers/{did}/mend: Admin",
        "POST /peers/{did}/pardon: Admin",
        "POST /peers/{did}/unblock: Admin",
        "POST /sync: Admin",
        "POST /topics/{name}/accept-checkpoints: Admin",
        "POST /topics/{name}/actors/{actor}/resume: Admin",
        "POST /topics/{name}/appoint: Admin",
        "POST /topics/{name}/cancel-delayed: Publish",
        "POST /topics/{name}/confirm: Admin",
        "POST /topics/{name}/counters/{key}: Publish",
        "POST /topics/{name}/end: Admin",
        "POST /topics/{name}/entries: Publish",
        "POST /topics/{name}/erase: Admin",
        "POST /topics/{name}/groups/{group}/acknowledge: Read",
        "POST /topics/{name}/groups/{group}/dead-letters/{message}/discard: Admin",
        "POST /topics/{name}/groups/{group}/dead-letters/{message}/retry: Admin",
        "POST /topics/{name}/groups/{group}/discard: Admin",
        "POST /topics/{name}/groups/{group}/extend: Read",
        "POST /topics/{name}/groups/{group}/failing/give-up: Admin",
        "POST /topics/{name}/groups/{group}/failing/retry-now: Admin",
        "POST /topics/{name}/groups/{group}/fetch: Read",
        "POST /topics/{name}/groups/{group}/leave: Read",
        "POST /topics/{name}/groups/{group}/pause: Admin",
        "POST /topics/{name}/groups/{group}/reject: Read",
        "POST /topics/{name}/groups/{group}/release: Read",
        "POST /topics/{name}/groups/{group}/reset: Admin",
        "POST /topics/{name}/groups/{group}/resume: Admin",
        "POST /topics/{name}/groups/{group}/retry: Admin",
        "POST /topics/{name}/invite: Admin",
        "POST /topics/{name}/join: Admin",
        "POST /topics/{name}/latest/enable: Admin",
        "POST /topics/{name}/latest/snapshot: Admin",
        "POST /topics/{name}/latest/values: Publish",
        "POST /topics/{name}/purge: Admin",
        "POST /topics/{name}/requests: Publish",
        "POST /topics/{name}/revoke: Admin",
        "POST /topics/{name}/sets/{key}: Publish",
        "POST /topics/{name}/skip: Admin",
        "POST /topics/{name}/take-over: Admin",
        "POST /topics/{name}/withdrawn/discard: Admin",
        "POST /topics/{name}/withdrawn/republish: Admin",
        "POST /topics: Admin",
        "POST /trust: Admin",
        "POST /verify: Admin",
        "PUT /topics/{name}/keys/{key}: Publish",
        "PUT /topics/{name}/latest/values/{key}: Publish",
        "PUT /topics/{name}/subscriptions/{subscription}: Read",
        "PUT /topics/{name}/terms: Admin",
    ];

    [Fact]
    public async Task Every_route_says_which_scope_it_needs()
    {
        await using var rig = await ApiRig.StartAsync(new());
        Assert.Equal(Expected, rig.Server.Endpoints.Cast<RouteEndpoint>()
            .Select(route => $"{Methods(route)} {route.RoutePattern.RawText}: {Scopes.Of(route)}")
            .Order(StringComparer.Ordinal));
    }

    private static string Methods(Endpoint route) =>
        string.Join(' ', route.Metadata.GetMetadata<HttpMethodMetadata>()!.HttpMethods);

    /// <summary>Forgotten is closed, with and without tokens.</summary>
    [Fact]
    public async Task A_route_that_does_not_say_is_closed()
    {
        var builder = new RouteEndpointBuilder(
            _ => Task.CompletedTask, RoutePatternFactory.Parse("/forgotten"), 0);
        var context = new DefaultHttpContext();
        context.SetEndpoint(builder.Build());
        var refusals = new ApiRefusals();
        using var rate = new RequestRate(new(), refusals);

        var refusal = await Assert.ThrowsAsync<ApiException>(() =>
            new ApiAuthorization(null, rate, refusals).Guard(context, _ => Task.CompletedTask));

        Assert.Equal((403, "scope-undeclared"), (refusal.Status, refusal.Code));
    }

    [Theory]
    [InlineData("read", "read")]
    [InlineData("admin,read", "read,admin")]
    [InlineData("read,publish,admin", "read,publish,admin")]
    public void Scopes_are_read_and_shown(string text, string shown) =>
        Assert.Equal(shown, Scopes.Show(Scopes.Parse(text)!.Value));

    [Theory]
    [InlineData("")]
    [InlineData("read,")]
    [InlineData("Read")]
    [InlineData("open")]
    [InlineData("read publish")]
    [InlineData("7")]
    public void What_is_no_scope_gives_none(string text) => Assert.Null(Scopes.Parse(text));
}
