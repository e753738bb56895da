using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// The authorized caller of a request. Whatever admits a request sets this feature, and routes ask
/// it what the caller may do.
/// </summary>
/// <param name="scopes">Returns the caller's current scopes.</param>
internal sealed class ApiCaller(Func<Scope> scopes)
{
    public const Scope Everything = Scope.Read | Scope.Publish | Scope.Admin;

    /// <summary>
    /// Whether the request was admitted for something that a browser supplies by itself, such as a
    /// cookie or its address.
    /// </summary>
    public bool HasAmbientCredentials { get; init; }

    /// <summary>The topics that the caller is limited to; null if it may use all.</summary>
    public IReadOnlyList<string>? Topics { get; init; }

    private Scope Scopes => scopes();

    /// <summary>Whether the caller may see details in the answer of an open route.</summary>
    public static bool IsKnown(HttpContext context) =>
        context.Features.Get<ApiCaller>() is not null;

    /// <summary>
    /// Scopes that the caller has now. During a long answer they may change: tokens are revoked.
    /// </summary>
    public static Scope ScopesOf(HttpContext context) =>
        context.Features.Get<ApiCaller>()?.Scopes ?? Scope.Open;

    /// <summary>Whether the caller still has the scope that its route needs.</summary>
    public static bool IsStillAdmitted(HttpContext context) =>
        context.GetEndpoint() is { } route && Contracts.Scopes.Of(route) is { } need
        && ScopesOf(context).Admit(need);

    /// <inheritdoc cref="Topics"/>
    public static IReadOnlyList<string>? TopicsOf(HttpContext context) =>
        context.Features.Get<ApiCaller>()?.Topics;

    /// <summary>Refuses a caller that may only view: subscriptions belong to consumers.</summary>
    public static void CheckConsumer(
        HttpContext context, string action = "use or move a named subscription")
    {
        if (!ScopesOf(context).HasFlag(Scope.Read))
        {
            throw new ApiException(StatusCodes.Status403Forbidden, "scope-missing",
                $"A token with the scope view cannot {action}. That needs the scope read.");
        }
    }
}
