using System.Diagnostics;
using Gossip.Actors;
using Guard = System.Func<
    Microsoft.AspNetCore.Http.HttpContext, Microsoft.AspNetCore.Http.RequestDelegate,
    System.Threading.Tasks.Task>;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Answers the requests of a node's HTTP API, for the gossip command and for applications. It has a
/// router of its own, so the routes and settings of the server around it are not affected.
/// </summary>
/// <param name="refusals">Counts the requests that are refused.</param>
/// <param name="logger">Receives unexpected failures.</param>
/// <param name="admit">Checks every request, also while the node is starting.</param>
/// <param name="authorize">Checks a request once its route is known.</param>
/// <param name="reserve">Reserves resources for a request that is authorized and valid.</param>
internal sealed class NodeApi(
    ApiRefusals refusals, ILogger logger, Guard admit, Guard? authorize = null,
    Guard? reserve = null) : IDisposable
{
    private readonly ServiceProvider _services = new ServiceCollection()
        .AddLogging()
        .AddRoutingCore()
        .AddSingleton(_ => new DiagnosticListener("Gossip.AspNetCore"))
        .BuildServiceProvider();

    private HistogramListener? _histograms;
    private volatile RequestDelegate _routes = NodeRoutes.AnswerStarting;

    public IReadOnlyList<Endpoint> Endpoints =>
        _services.GetRequiredService<EndpointDataSource>().Endpoints;

    /// <summary>
    /// Why a service beside the node, such as the MQTT listener, is not ready; null if it is.
    /// </summary>
    public string? ServiceNotReady { get; set; }

    /// <summary>Answers a request. The node is "not ready" until <see cref="Serve"/>.</summary>
    public Task AnswerAsync(HttpContext context)
    {
        SecurityHeaders.AddTo(context.Response);
        return ApiErrors.Guard(context, request => admit(request, _routes), refusals, logger);
    }

    /// <summary>Begins to answer for a running node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="options">The options that the node was started with.</param>
    /// <param name="time">The clock for streams and events.</param>
    /// <param name="entitiesAfter">When to resume the built-in entities that were in use.</param>
    /// <param name="stopping">Ends readiness and all streams, and refuses publishes.</param>
    public void Serve(
        GossipNode node, GossipOptions options, TimeProvider time, TimeSpan entitiesAfter,
        CancellationToken stopping)
    {
        var histograms = _histograms = new(node);
        var pump = new ServerSentEventWriter(time, ApiCaller.IsStillAdmitted, stopping);
        var entities = new BuiltInEntities(node);
        _ = Task.Run(
            () => entities.KeepResumingAsync(options, entitiesAfter, time, stopping), stopping);
        var app = new ApplicationBuilder(_services);
        app.UseRouting();
        app.Use(new LabelResolver(node).Guard);
        var hubNames = new HubNameResolver(node);
        Guard?[] guards =
        [
            hubNames.ResolveJoined, authorize, new PathGuard(() => Endpoints).Guard,
            ClusterOnlyTopics.Guard, RouteInput.Guard, hubNames.ResolveMissing, reserve,
            new TopicWarning(node).Guard,
        ];
        foreach (var guard in guards.OfType<Guard>())
        {
            app.Use(guard);
        }

        app.UseEndpoints(routes =>
        {
            new TopicRoutes(node, options, IsStopping).Map(routes);
            new DelayedRoutes(node).Map(routes);
            new RequestRoute(node, options).Map(routes);
            new AccidentRoutes(node).Map(routes);
            new RemovalRoutes(node).Map(routes);
            new PolicyRoutes(node).Map(routes);
            new FleetRoutes(node).Map(routes);
            new CheckpointRoutes(node).Map(routes);
            new StreamRoute(node, pump, time).Map(routes);
            new TopicChangeRoute(node, pump, time).Map(routes);
            new EventRoute(node, pump, time).Map(routes);
            new VerifyRoute(node, pump).Map(routes);
            new FindRoutes(node).Map(routes);
            new TraceRoutes(node).Map(routes);
            new SubscriptionRoutes(node).Map(routes);
            new GroupRoutes(node, time).Map(routes);
            new GroupWorkRoutes(node, time, stopping).Map(routes);
            new ActorRoutes(node).Map(routes);
            new EntityRoutes(node, entities, options, pump).Map(routes);
            var latest = new LatestTopicRoutes(node);
            latest.Map(routes);
            new LatestValueRoutes(latest, options, pump).Map(routes);
            new TrustRoutes(node, options).Map(routes);
            new PeerRoutes(node).Map(routes);
            new MqttClientRoutes(node).Map(routes);
            new NodeRoutes(node, options, refusals, histograms, IsStopping, () => ServiceNotReady)
                .Map(routes);
            OpenApiRoute.Map(routes);
            new DashboardRoutes(node, pump, time).Map(routes);
        });
        _routes = app.Build();

        bool IsStopping() => stopping.IsCancellationRequested;
    }

    public void Dispose()
    {
        _histograms?.Dispose();
        _services.Dispose();
    }
}
