using System.Runtime.CompilerServices;
using System.Text.Json;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Routes for the dashboard: its page, and a stream of what changes on it. The page's buttons use
/// the API's other routes.
/// </summary>
internal sealed class DashboardRoutes(
    GossipNode node, ServerSentEventWriter pump, TimeProvider time)
{
    private readonly DashboardFeed _feed = new(node, time);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/", DashboardPage.RedirectAsync).Needs(Scope.Open);
        routes.MapGet("/dashboard/{file?}", DashboardPage.SendAsync).Needs(Scope.Open);
        routes.MapGet("/dashboard/stream", context => pump.RunAsync(
            context, "everything, then what changes", stop => ChangesAsync(context, stop),
            text => text)).Needs(Scope.Read);
        new MessageRoutes(node).Map(routes);
        new DeadLetterRoute(node).Map(routes);
    }

    /// <summary>
    /// Server-sent events: <c>access</c> when the token's scopes change, and a message for each
    /// view.
    /// </summary>
    private async IAsyncEnumerable<string> ChangesAsync(
        HttpContext context, [EnumeratorCancellation] CancellationToken stop)
    {
        AccessShape? before = null;
        DashboardView? seen = null;
        await foreach (var whole in _feed.ReadAsync(stop))
        {
            var view = TopicLimit.Of(context) is null
                ? whole
                : whole.Of(topic => TopicLimit.Allows(context, topic));
            var scopes = ApiCaller.ScopesOf(context);
            var access = new AccessShape(
                scopes.HasFlag(Scope.Publish), scopes.HasFlag(Scope.Admin));
            if (access != before)
            {
                var rights = JsonSerializer.Serialize(access, DashboardJson.Shared.AccessShape);
                yield return $"event: access\ndata: {rights}\n\n";
            }

            yield return $"data: {view.ChangesSince(seen)}\n\n";
            (before, seen) = (access, view);
        }
    }
}
