using Gossip.AspNetCore.Embedding;
using Gossip.Tests;
using Microsoft.AspNetCore.Authorization;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>Checks whom the API answers for each kind of authorization.</summary>
[Row("G53")]
public sealed class AudienceRuleTests
{
    [Theory]
    [InlineData("", "signed-in-policy", "OwnUser")]
    [InlineData("", "role-policy", "OwnUser")]
    [InlineData("role-policy", "signed-in-policy", "OwnUser")]
    [InlineData("named anonymous", "signed-in-policy", "OwnUser")]
    [InlineData("named", null, "OwnUser")]
    [InlineData("plain", "signed-in-policy", "Nobody")]
    [InlineData("blank", "signed-in-policy", "Nobody")]
    [InlineData("plain", "scheme-policy", "Nobody")]
    [InlineData("plain signed-in-policy", "signed-in-policy", "Nobody")]
    [InlineData("plain signed-in-policy", "role-policy", "Nobody")]
    [InlineData("plain", "role-policy", "Authorized")]
    [InlineData("named", "signed-in-policy", "Authorized")]
    [InlineData("plain named", "signed-in-policy", "Authorized")]
    [InlineData("role", "signed-in-policy", "Authorized")]
    [InlineData("scheme", "signed-in-policy", "Authorized")]
    [InlineData("requirement", "signed-in-policy", "Authorized")]
    [InlineData("plain role-policy", "signed-in-policy", "Authorized")]
    [InlineData("plain scheme-policy", "signed-in-policy", "Authorized")]
    public void Being_signed_in_is_enough_only_in_Development(
        string endpoint, string? byDefault, string expected)
    {
        object[] metadata = [.. endpoint.Split(' ').Select(Create)];
        var policy = Create(byDefault) as AuthorizationPolicy;

        Assert.Equal(expected, $"{AudienceRule.Decide(metadata, policy, isDevelopment: false)}");
        Assert.Equal(
            expected == "Nobody" ? "Authorized" : expected,
            $"{AudienceRule.Decide(metadata, policy, isDevelopment: true)}");
    }

    private static object Create(string? name) => name switch
    {
        "plain" => new AuthorizeAttribute(),
        "blank" => new AuthorizeAttribute(" "),
        "named" => new AuthorizeAttribute("operators"),
        "role" => new AuthorizeAttribute { Roles = "operator" },
        "scheme" => new AuthorizeAttribute { AuthenticationSchemes = "Bearer" },
        "requirement" => new RequiringAttribute(),
        "anonymous" => new AllowAnonymousAttribute(),
        "signed-in-policy" => SignedIn().Build(),
        "role-policy" => SignedIn().RequireRole("operator").Build(),
        "scheme-policy" => SignedIn().AddAuthenticationSchemes("Bearer").Build(),
        _ => new object(),
    };

    private static AuthorizationPolicyBuilder SignedIn() =>
        new AuthorizationPolicyBuilder().RequireAuthenticatedUser();

    private sealed class RequiringAttribute : AuthorizeAttribute, IAuthorizationRequirementData
    {
        public IEnumerable<IAuthorizationRequirement> GetRequirements() =>
            SignedIn().RequireRole("operator").Requirements;
    }
}
