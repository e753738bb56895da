namespace Gossip.Host.Api;

/// <summary>
/// Authorizes requests. With tokens, every route but the open ones needs a token with the route's
/// scope, on loopback too; without tokens, every local caller may do everything.
/// </summary>
internal sealed class ApiAuthorization(
    TokenRegistry? tokens, RequestRate rate, ApiRefusals refusals)
{
    private const string Scheme = "Bearer ";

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
                "This route does not say which scope it needs, so nobody may use it.");
        }

        if (need != Scope.Open)
        {
            Check(context, need, given, token);
            context.Features.Set(new Caller(tokens, given));
            if (token is not null || !RequestBody.IsExpected(context))
            {
                context.Features.Get<Connections.Open>()?.Trust();
            }
        }
        else if (tokens is null || token?.Scopes.Admit(Scope.Read) == true)
        {
            context.Features.Set(new Caller(tokens, given));
        }

        await next(context);
    }

    /// <summary>Whether the caller may see details in the answer of an open route.</summary>
    public static bool IsKnown(HttpContext context) => context.Features.Get<Caller>() is not null;

    /// <summary>
    /// Scopes that the caller has now. During a long answer they may change: tokens are revoked.
    /// </summary>
    public static Scope ScopesOf(HttpContext context) =>
        context.Features.Get<Caller>()?.Scopes ?? Scope.Open;

    /// <summary>Refuses a caller that may only view: subscriptions belong to consumers.</summary>
    public static void CheckConsumer(HttpContext context)
    {
        if (!ScopesOf(context).HasFlag(Scope.Read))
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "scope-missing",
                "A token with the scope view cannot use or move a named subscription. That needs "
                + "the scope read.");
        }
    }

    /// <summary>
    /// Checks the token's scope. An unknown route needs any valid token, so that callers without
    /// one cannot find out which routes exist.
    /// </summary>
    private void Check(HttpContext context, Scope? need, string? given, AccessToken? token)
    {
        if (tokens is null)
        {
            return;
        }

        if (token is null)
        {
            context.Response.Headers.WWWAuthenticate = "Bearer realm=\"gossip\"";
            throw refusals.Refuse(ApiLimit.Token, StatusCodes.Status401Unauthorized,
                given is null ? "token-needed" : "token-unknown",
                given is null
                    ? "This node asks for a token: --token-file FILE, GOSSIP_TOKEN, or the header "
                        + "Authorization: Bearer TOKEN. Whoever runs the node makes one with: "
                        + "gossip token create"
                    : "This node does not know that token: it was revoked, or is another node's.");
        }

        if (need is { } scope && !token.Scopes.Admit(scope))
        {
            throw refusals.Refuse(ApiLimit.Scope, StatusCodes.Status403Forbidden, "scope-missing",
                $"Token '{token.Name}' has {Scopes.Show(token.Scopes)}; {context.Request.Method} "
                + $"{context.Request.Path} needs {Scopes.Show(scope)}.");
        }
    }

    private static string? Given(HttpContext context) =>
        context.Request.Headers.Authorization is [{ } header]
        && header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? header[Scheme.Length..].Trim()
            : null;

    private sealed class Caller(TokenRegistry? tokens, string? given)
    {
        public Scope Scopes => tokens is null ? Scope.Read | Scope.Publish | Scope.Admin
            : given is null ? Scope.Open
            : tokens.Find(given)?.Scopes ?? Scope.Open;
    }
}
