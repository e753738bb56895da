using System.Security.Claims;
using System.Text.Encodings.Web;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>
/// An ASP.NET Core application on a free loopback port. A caller names its role in a bearer token,
/// or signs in with a cookie at <c>/sign-in?role=…</c>. The policy "operators" needs "operator".
/// </summary>
internal sealed class Application : IAsyncDisposable
{
    public const string Operators = "operators";

    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly HttpClient _http =
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false });

    public Application(
        Action<IServiceCollection> services, Action<WebApplication> map, string? environment = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = environment });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore();
        services(builder.Services);
        App = builder.Build();
        map(App);
    }

    public static GossipOptions Options =>
        new()
        {
            Network = RigDefaults.Network,
            Listen = null,
            Topics = [new TopicName("news")],
            AllowInMemory = true,
        };

    public WebApplication App { get; }

    public string Address => App.Urls.Single();

    public static async Task<Application> StartAsync(
        Action<IServiceCollection> services, Action<WebApplication> map, string? environment = null)
    {
        var application = new Application(services, map, environment);
        await application.App.StartAsync();
        return application;
    }

    public static void AddSignIn(IServiceCollection services)
    {
        services.AddDataProtection().UseEphemeralDataProtectionProvider();
        services.AddAuthentication("Cookies")
            .AddCookie(cookie => cookie.ForwardDefaultSelector =
                context => context.Request.Headers.Authorization.Count > 0 ? "Bearer" : null)
            .AddScheme<AuthenticationSchemeOptions, RoleAsToken>("Bearer", null);
        services.AddAuthorizationBuilder()
            .AddPolicy(Operators, policy => policy.RequireRole("operator"));
    }

    public static void MapSignIn(WebApplication app) => app
        .MapGet("/sign-in", context => context.SignInAsync(UserOf(context.Request.Query["role"]!)))
        .AllowAnonymous();

    /// <summary>Returns the Cookie header of a user with this role.</summary>
    public async Task<string> SignInAsync(string role)
    {
        using var response = await SendAsync($"GET /sign-in?role={role}");
        return $"Cookie: {response.Headers.GetValues("Set-Cookie").Single().Split(';')[0]}";
    }

    /// <summary>Sends a request such as <c>GET /path</c>, and returns once the headers are in.
    /// </summary>
    public Task<HttpResponseMessage> SendAsync(string line, params string[] headers)
    {
        var words = line.Split(' ');
        var request = new HttpRequestMessage(new(words[0]), Address + words[1])
        {
            Version = new(words is [_, _, "HTTP/1.0"] ? "1.0" : "1.1"),
        };
        foreach (var header in headers.Select(header => header.Split(": ", 2)))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        return _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the status of the answer, and the API's error code if it has one.</summary>
    public async Task<string> AskAsync(string line, params string[] headers)
    {
        using var response = await SendAsync(line, headers);
        var (status, code) = response.Content.Headers.ContentType?.MediaType == "application/json"
            ? await ApiAnswer.ReadAsync(response)
            : ((int)response.StatusCode, "");
        return $"{status} {code}".TrimEnd();
    }

    public async Task<string> TextAsync(string line)
    {
        using var response = await SendAsync(line);
        return await response.Content.ReadAsStringAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await App.StopAsync();
        await App.DisposeAsync();
    }

    private static ClaimsPrincipal UserOf(string role) =>
        new(new ClaimsIdentity([new(ClaimTypes.Role, role)], "test"));

    private sealed class RoleAsToken(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs,
        UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() =>
            Task.FromResult(AuthenticateResult.Success(new(
                UserOf($"{Request.Headers.Authorization}"["Bearer ".Length..]), Scheme.Name)));
    }
}
