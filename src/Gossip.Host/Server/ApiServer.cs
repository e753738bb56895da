using System.Net;
using Gossip.Actors;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace Gossip.Host.Server;

/// <summary>
/// The node's HTTP API, for programs that publish, read, stream or administer. On loopback it needs
/// no tokens; on any other address it requires tokens and TLS.
/// </summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ApiRefusals _refusals = new();
    private readonly RequestRate _rate;
    private readonly ApiAuthorization _authorization;
    private readonly NodeApi _api;
    private readonly IDisposable _watch;
    private readonly CancellationTokenSource _stopping = new();
    private SharedRevocations? _revocations;

    /// <summary>Builds a server that does not listen yet.</summary>
    /// <exception cref="CommandException">Tokens or TLS cannot be used.</exception>
    public ApiServer(Settings settings, ILoggerFactory logs, TimeProvider time)
    {
        var http = settings.Http;
        var logger = logs.CreateLogger("Gossip.Host.Api");
        Certificate = ApiCertificate.Load(http.Certificate, http.CertificateKey, logger);
        Tokens = http.Tokens is { } path ? new TokenRegistry(new(path), time, logger) : null;
        if (Tokens is { IsEmpty: true })
        {
            throw CommandException.Failed("tokens-unusable",
                $"The token file {http.Tokens} contains no tokens, so nobody could use the API. "
                + "Create one with: gossip token "
                + $"create{ShellCommand.Option("--tokens", http.Tokens!)}");
        }

        _rate = new(http, _refusals);
        _authorization = new(Tokens, _rate, _refusals);
        var bodies = new RequestBodyBudget(http, _refusals);
        _app = Build(settings, Certificate, logs, time);
        _watch = RejectedRequestCounter.Watch(_app.Services, _refusals);
        var hosts = new HostHeaderFilter(http, Certificate, _refusals);
        _api = new(_refusals, logger, hosts.Guard, AuthorizeAsync, bodies.Guard);
        if (settings.Mqtt.Listen.Count > 0)
        {
            _api.ServiceNotReady = "The MQTT listener is starting.";
        }

        _app.Run(_api.AnswerAsync);
    }

    /// <summary>
    /// URL of the API for programs on this machine: with the port really bound, and with loopback
    /// when it is bound to every address.
    /// </summary>
    public string Address
    {
        get
        {
            var bound = new Uri(_app.Services.GetRequiredService<IServer>().Features
                .Get<IServerAddressesFeature>()!.Addresses.Single());
            return IPAddress.TryParse(bound.Host, out var address)
                && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any))
                    ? $"{bound.Scheme}://127.0.0.1:{bound.Port}"
                    : bound.GetLeftPart(UriPartial.Authority);
        }
    }

    public TokenRegistry? Tokens { get; }

    public ApiCertificate? Certificate { get; }

    /// <summary>Null unless the node is the viewer of a database.</summary>
    public ViewerAccess? Viewer { get; init; }

    public IReadOnlyList<Endpoint> Endpoints => _api.Endpoints;

    /// <summary>Starts listening; reports "not ready" until <see cref="Serve"/>.</summary>
    /// <exception cref="IOException">The address is taken; the server is disposed.</exception>
    public async Task<ApiServer> ListenAsync(CancellationToken stop)
    {
        try
        {
            await _app.StartAsync(stop);
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    /// <summary>Ends readiness and all streams; publishing is refused from now on.</summary>
    public Task BeginStopAsync() => _stopping.CancelAsync();

    /// <summary>Waits for the requests that are being answered.</summary>
    public Task StopAsync(CancellationToken stop) => _app.StopAsync(stop);

    public async ValueTask DisposeAsync()
    {
        _watch.Dispose();
        await _app.DisposeAsync();
        _api.Dispose();
        _rate.Dispose();
        _stopping.Dispose();
    }

    public void Serve(GossipNode node, GossipOptions options, TimeProvider time)
    {
        if (Tokens is not null)
        {
            // A token may have been revoked while the node was starting.
            Tokens.Reload(skipsWait: true);
            ReloadJob.Start(node, "api-tokens", Tokens.Reload, time);
            _revocations = new(node, Tokens, _stopping.Token);
        }

        if (Certificate is not null)
        {
            ReloadJob.Start(node, "api-certificate", Certificate.Reload, time);
        }

        _authorization.Serve(node);
        _api.Serve(node, options, time, entitiesAfter: TimeSpan.Zero, _stopping.Token);
    }

    /// <summary>Ends the wait for the MQTT listener, which reports its problems to the node.
    /// </summary>
    public void NoteMqttStarted() => _api.ServiceNotReady = null;

    /// <inheritdoc cref="SharedRevocations.WaitAsync"/>
    public Task WaitForRevocationsAsync(CancellationToken abort) =>
        _revocations?.WaitAsync(abort) ?? Task.CompletedTask;

    private async Task AuthorizeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Headers.Authorization.Count > 0)
        {
            await WaitForRevocationsAsync(context.RequestAborted);
        }

        await _authorization.Guard(
            context, Viewer is null ? next : request => Viewer.Guard(request, next));
    }

    private WebApplication Build(
        Settings settings, ApiCertificate? certificate, ILoggerFactory logs, TimeProvider time)
    {
        // Empty: any other builder reads files and variables that are made for other programs, and
        // ASPNETCORE_URLS or Kestrel__Endpoints__… open ports of their own.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions
        {
            ContentRootPath = AppContext.BaseDirectory,
        });
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton(logs);
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.Services.AddSingleton<IConnectionListenerFactory>(new ApiConnectionListenerFactory(
            settings.Http, new(settings.Http, _refusals), _refusals, logs, time));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Apply(settings.Http);
            kestrel.Listen(
                settings.ApiEndPoint,
                listen => listen.Apply(
                    settings.Http, certificate, new(settings.Options.TlsVersion)));
        });
        return builder.Build();
    }

    /// <summary>A lifetime that ignores signals: the command handles them.</summary>
    private sealed class NoLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
