using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;

namespace Gossip.AspNetCore.Embedding;

/// <summary>Decides from an endpoint's authorization whom its API answers.</summary>
internal static class AudienceRule
{
    /// <param name="metadata">The metadata of the endpoint and its groups.</param>
    /// <param name="defaultPolicy">Null if no middleware has evaluated the metadata.</param>
    /// <param name="isDevelopment">Whether the application's environment is Development.</param>
    public static ApiAudience Decide(
        IReadOnlyList<object> metadata, AuthorizationPolicy? defaultPolicy, bool isDevelopment)
    {
        // A fallback policy does not count: it is written for all users of the application, and
        // was not chosen for administrators.
        if (defaultPolicy is null || !metadata.Any(item => item is IAuthorizeData)
            || metadata.Any(item => item is IAllowAnonymous))
        {
            return ApiAudience.OwnUser;
        }

        // ASP.NET Core leaves out the default policy if the endpoint has a policy object. The
        // schemes of the default policy choose nobody, because all users sign in with them.
        var isChosen = metadata.Any(ChoosesCallers)
            || (!metadata.Any(item => item is AuthorizationPolicy)
                && AsksForMore(defaultPolicy.Requirements));
        return isChosen || isDevelopment ? ApiAudience.Authorized : ApiAudience.Nobody;
    }

    private static bool ChoosesCallers(object item) => item switch
    {
        AuthorizationPolicy policy =>
            policy.AuthenticationSchemes.Count > 0 || AsksForMore(policy.Requirements),
        IAuthorizationRequirementData data when AsksForMore(data.GetRequirements()) => true,
        IAuthorizeData data =>
            !string.IsNullOrWhiteSpace($"{data.Policy}{data.Roles}{data.AuthenticationSchemes}"),
        _ => false,
    };

    private static bool AsksForMore(IEnumerable<IAuthorizationRequirement> requirements) =>
        requirements.Any(requirement => requirement is not DenyAnonymousAuthorizationRequirement);
}
