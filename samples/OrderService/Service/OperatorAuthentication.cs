using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Options;

namespace OrderService;

/// <summary>
/// Stands in for your identity provider. An operator sends the token as a bearer token, or enters
/// it in a browser as the password of the user "operator".
/// </summary>
public sealed class OperatorAuthentication(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory logs,
    UrlEncoder encoder,
    IConfiguration settings)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
{
    public const string Role = "operator";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (Request.Headers.Authorization is not [{ } header])
        {
            return AuthenticateResult.NoResult();
        }

        var file = settings["OperatorTokenFile"]!;
        var token = (await File.ReadAllTextAsync(file, Context.RequestAborted)).Trim();
        var basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"operator:{token}"));
        var matches = Same(header, $"Bearer {token}") || Same(header, $"Basic {basic}");
        if (token.Length == 0 || !matches)
        {
            return AuthenticateResult.Fail("The token is wrong.");
        }

        var identity = new ClaimsIdentity([new Claim(ClaimTypes.Role, Role)], Scheme.Name);
        return AuthenticateResult.Success(new(new ClaimsPrincipal(identity), Scheme.Name));
    }

    protected override Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        Response.Headers.WWWAuthenticate = "Basic realm=\"operators\"";
        return base.HandleChallengeAsync(properties);
    }

    private static bool Same(string left, string right) => CryptographicOperations.FixedTimeEquals(
        Encoding.UTF8.GetBytes(left), Encoding.UTF8.GetBytes(right));
}
