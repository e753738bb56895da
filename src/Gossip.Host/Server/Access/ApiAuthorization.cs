using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Host.Server;

/// <summary>
/// Authorizes requests. With tokens, every route but the open ones needs a token with the route's
/// scope, on loopback too; without tokens, they need the node's own user or root.
/// </summary>
internal sealed class ApiAuthorization(
    TokenRegistry? tokens, RequestRate rate, ApiRefusals refusals)
{
    private const string Scheme = "Bearer ";

    /// <summary>The item that marks a connection of the node's own user or root.</summary>
    private static readonly object OwnUser = new();

    private TopicAccess? _topics;
    private ViewAccess? _view;

    /// <summary>Sets the node that limited tokens are checked against, before it has routes.
    /// </summary>
    public void Serve(GossipNode node) => (_topics, _view) = (new(node, refusals), new(node));

    public async Task Guard(HttpContext context, RequestDelegate next)
    {
        var given = Given(context);
        var token = given is null ? null : tokens?.Find(given);
        rate.Take(context, token);
        var endpoint = context.GetEndpoint();
        var need = endpoint is null ? null : Scopes.Of(endpoint);
        if (endpoint is RouteEndpoint && need is null)
        {
            throw refusals.Refuse(ApiLimit.Scope,
                StatusCodes.Status403Forbidden, "scope-undeclared",
                "This route declares no token scope, so all requests to it are refused.");
        }

        if (need != Scope.Open)
        {
            Check(context, need, given, token);
            context.Features.Set(CallerOf(given, token));
            if (token is not null || !RequestBody.IsExpected(context))
            {
                context.Features.Get<IEvictableConnection>()?.Trust();
            }
        }
        else if (tokens is null
            ? IsOwnUser(context)
            : token is { Topics: null } && token.Scopes.Admit(Scope.Read))
        {
            // The details of the probes name any topic.
            context.Features.Set(CallerOf(given, token));
        }

        await (token is null
            ? next(context)
            : _topics!.Guard(context, request => _view!.Guard(request, next)));
    }

    /// <summary>
    /// Checks the token's scope. An unknown route needs any valid token, so that callers without
    /// one cannot find out which routes exist.
    /// </summary>
    private void Check(HttpContext context, Scope? need, string? given, AccessToken? token)
    {
        if (tokens is null)
        {
            CheckUser(context);
            return;
        }

        if (token is null)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer realm=\"gossip\"";
            throw refusals.Refuse(ApiLimit.Token, StatusCodes.Status401Unauthorized,
                given is null ? "token-needed" : "token-unknown",
                given is null
                    ? "This node requires a token. Pass it with --token-file FILE, GOSSIP_TOKEN, "
                        + "or the header Authorization: Bearer TOKEN. The node's operator can "
                        + "create one with: gossip token create --scope SCOPE --tokens "
                        + "FILE_OF_THE_NODE"
                    : "This node does not know the token. It was revoked, or it belongs to another "
                        + "node.");
        }

        if (token.Scopes == Scope.Mqtt)
        {
            throw refusals.Refuse(ApiLimit.Scope, StatusCodes.Status403Forbidden, "scope-missing",
                $"Token '{token.Name}' has only the scope mqtt, which permits nothing over HTTP.");
        }

        if (need is { } scope && !token.Scopes.Admit(scope))
        {
            throw refusals.Refuse(ApiLimit.Scope, StatusCodes.Status403Forbidden, "scope-missing",
                $"Token '{token.Name}' has the scope {Scopes.Show(token.Scopes)}, but "
                + $"{context.Request.Method} {context.Request.Path} requires the scope "
                + $"{Scopes.Show(scope)}.");
        }
    }

    private void CheckUser(HttpContext context)
    {
        if (!IsOwnUser(context))
        {
            throw refusals.Refuse(ApiLimit.Token, StatusCodes.Status403Forbidden, "user-refused",
                "This node has no tokens, so it answers only its own user and root. Call it as one "
                + "of them, for example with sudo. To admit others, create a token with gossip "
                + "token create --scope read,publish --tokens FILE, start the node with --tokens "
                + "FILE, and send the token with each request.");
        }
    }

    /// <summary>Asks the system only once for a connection that it admits.</summary>
    private static bool IsOwnUser(HttpContext context)
    {
        var items = context.Features.GetRequiredFeature<IConnectionItemsFeature>().Items;
        return items.ContainsKey(OwnUser)
            || (RequestOrigin.IsOwnUser(context) && items.TryAdd(OwnUser, null));
    }

    private static string? Given(HttpContext context) =>
        context.Request.Headers.Authorization is [{ } header]
        && header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? header[Scheme.Length..].Trim()
            : null;

    /// <summary>A token whose topics have changed loses the requests that it began before.
    /// </summary>
    private ApiCaller CallerOf(string? given, AccessToken? token) => new(() =>
        tokens is null ? ApiCaller.Everything
        : given is not null && tokens.Find(given) is { } now
            && (now.Topics ?? []).SequenceEqual(token?.Topics ?? []) ? now.Scopes
        : Scope.Open)
    {
        Topics = token?.Topics,
    };
}
