using System.Net;
using System.Security.Cryptography.X509Certificates;
using Gossip.Actors;
using Gossip.Actors.Diagnostics;
using Gossip.AspNetCore.Api;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace Gossip.Host.Server;

/// <summary>
/// The node's HTTP API, for programs that publish, read, stream or administer. On loopback it may
/// be open; on any other address it requires tokens and TLS.
/// </summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly ApiRefusals _refusals = new();
    private readonly ApiAuthorization _authorization;
    private readonly RequestBodyBudget _bodies;
    private readonly IDisposable _watch;
    private readonly CancellationTokenSource _stopping = new();
    private HistogramListener? _histograms;
    private volatile RequestDelegate? _routes;

    /// <summary>Builds a server that does not listen yet.</summary>
    /// <exception cref="CommandException">Tokens or TLS cannot be used.</exception>
    public ApiServer(Settings settings, ILoggerFactory logs, TimeProvider time)
    {
        var http = settings.Http;
        var logger = logs.CreateLogger("Gossip.Host.Api");
        var certificates = ApiCertificate.Load(http);
        var tokens = http.Tokens is { } path ? new TokenRegistry(new(path), time, logger) : null;
        if (tokens is { IsEmpty: true })
        {
            throw CommandException.Failed("tokens-unusable",
                $"Token file {http.Tokens} holds no token, so nobody could use the API. Make one "
                + $"with: gossip token create{ShellCommand.Option("--tokens", http.Tokens!)}");
        }

        _authorization = new(tokens, new(http, _refusals, time), _refusals);
        _bodies = new(http, _refusals);
        _app = Build(settings, certificates, logs, time);
        _watch = RejectedRequestCounter.Watch(_app.Services, _refusals);
        var hosts = new HostHeaderFilter(http, certificates.FirstOrDefault(), _refusals);
        _app.Use(next => context => SecurityHeaders.Guard(context, next));
        _app.Use(next => context => ApiErrors.Guard(context, next, _refusals, logger));
        _app.Use(next => context => hosts.Guard(context, next));
        _app.Run(context => (_routes ?? NodeRoutes.AnswerStarting)(context));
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

    public IReadOnlyList<Endpoint> Endpoints =>
        _app.Services.GetRequiredService<EndpointDataSource>().Endpoints;

    /// <exception cref="IOException">The address is taken.</exception>
    /// <exception cref="CommandException">Tokens or TLS cannot be used.</exception>
    public static async Task<ApiServer> StartAsync(
        GossipNode node, Settings settings, ILoggerFactory logs, TimeProvider time,
        CancellationToken stop)
    {
        var server = await new ApiServer(settings, logs, time).ListenAsync(stop);
        server.Serve(node, settings.Options, time);
        return server;
    }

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
        _histograms?.Dispose();
        await _app.DisposeAsync();
        _stopping.Dispose();
    }

    public void Serve(GossipNode node, GossipOptions options, TimeProvider time)
    {
        var histograms = _histograms = new(node);
        var pump = new ServerSentEventWriter(time, _stopping.Token);
        var entities = new BuiltInEntities(node);
        _ = Task.Run(() => entities.KeepResumingAsync(options, time, _stopping.Token));
        var app = new ApplicationBuilder(_app.Services);
        app.UseRouting();
        app.Use(next => context => _authorization.Guard(context, next));
        app.Use(next => context => RouteInput.Guard(context, next));
        app.Use(next => context => _bodies.Guard(context, next));
        var warning = new TopicWarning(node);
        app.Use(next => context => warning.Guard(context, next));
        app.UseEndpoints(routes =>
        {
            new TopicRoutes(node, options, IsStopping).Map(routes);
            new PolicyRoutes(node).Map(routes);
            new CheckpointRoutes(node).Map(routes);
            new StreamRoute(node, pump, time).Map(routes);
            new EventRoute(node, pump, time).Map(routes);
            new VerifyRoute(node, pump).Map(routes);
            new TraceRoutes(node).Map(routes);
            new SubscriptionRoutes(node).Map(routes);
            new ActorRoutes(node).Map(routes);
            new EntityRoutes(node, entities, options, pump).Map(routes);
            new TrustRoutes(node, options).Map(routes);
            new PeerRoutes(node).Map(routes);
            new NodeRoutes(node, options, _refusals, histograms, IsStopping).Map(routes);
            new DashboardRoutes(node, pump, time).Map(routes);
        });
        _routes = app.Build();

        bool IsStopping() => _stopping.IsCancellationRequested;
    }

    private WebApplication Build(
        Settings settings, X509Certificate2Collection certificates, ILoggerFactory logs,
        TimeProvider time)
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
                settings.ApiEndPoint, listen => listen.Apply(settings.Http, certificates));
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
