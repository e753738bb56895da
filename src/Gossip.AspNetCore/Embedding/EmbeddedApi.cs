using Gossip.Actors;
using Gossip.AspNetCore.Api;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Embedding;

/// <summary>
/// Connects a <see cref="NodeApi"/> to one endpoint of an application, and to its start and stop.
/// </summary>
internal sealed class EmbeddedApi
{
    /// <summary>The route parameter that holds the path below the prefix.</summary>
    public const string PathParameter = "gossipPath";

    /// <summary>Time for the application to attach built-in entities before the API does.</summary>
    private static readonly TimeSpan EntitiesAfter = TimeSpan.FromSeconds(30);

    private readonly ILogger _logger;
    private readonly EmbeddedAccess _access;
    private readonly NodeApi _api;
    private volatile GossipException? _failure;

    /// <exception cref="InvalidOperationException">The application has no node.</exception>
    public EmbeddedApi(IServiceProvider services)
    {
        var find = ApplicationNode.FinderOf(services);
        var refusals = new ApiRefusals();
        _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.AspNetCore");
        _access = new(
            services.GetRequiredService<IOptions<RouteOptions>>().Value,
            services.GetRequiredService<IHostEnvironment>().IsDevelopment(), refusals);
        _api = new(refusals, _logger, AdmitAsync);

        // Not before the application has started: it attaches its own actors and entities first.
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStarted.Register(
            () => _ = ServeAsync(find, lifetime.ApplicationStopping));
        lifetime.ApplicationStopped.Register(_api.Dispose);
    }

    /// <summary>
    /// Answers with the prefix moved to the path base. The application's middleware sees the
    /// request as it was afterwards.
    /// </summary>
    public async Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        var (endpoint, values) = (context.GetEndpoint(), request.RouteValues);
        var (pathBase, path) = (request.PathBase, request.Path);
        var below = values[PathParameter] is string rest ? $"/{rest}"
            : path.Value!.EndsWith('/') ? "/"
            : "";

        // The constructor, unlike the implicit conversion, does not decode a second time.
        request.PathBase = pathBase.Add(new PathString(path.Value![..^below.Length]));
        request.Path = new PathString(below);
        try
        {
            await _api.AnswerAsync(context);
        }
        finally
        {
            (request.PathBase, request.Path, request.RouteValues) = (pathBase, path, values);
            context.SetEndpoint(endpoint);
        }
    }

    private async Task AdmitAsync(HttpContext context, RequestDelegate routes)
    {
        await _access.AdmitAsync(context);
        if (_failure is { } failure)
        {
            throw new GossipException(failure.Code, failure.Message);
        }

        // The API's router skips a request that already has an endpoint.
        context.SetEndpoint(null);
        context.Request.RouteValues = [];
        await routes(context);
    }

    private async Task ServeAsync(
        Func<CancellationToken, Task<GossipNode>> find, CancellationToken stopping)
    {
        try
        {
            var node = await find(stopping);
            _api.Serve(node, node.Options, node.Time, EntitiesAfter, stopping);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            EmbeddingLog.NoNode(_logger, e);
            _failure = e as GossipException
                ?? new("internal", "The node could not start. The application's log says why.");
        }
        catch (OperationCanceledException)
        {
            // The application stopped before its node had started.
        }
    }
}
