using System.Runtime.InteropServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Actors.Node.Frame.Problems;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for the node: status, limits, metrics, health, sync and key rotation.</summary>
internal sealed class NodeRoutes(
    GossipNode node, GossipOptions options, ApiRefusals refusals, HistogramListener histograms,
    Func<bool> isStopping, Func<string?> serviceNotReady)
{
    /// <summary>Status and metrics are needed most when the store does not answer.</summary>
    private static readonly TimeSpan StoreWaitMax = TimeSpan.FromSeconds(2);

    public static VersionShape Version => new(
        ApiNames.Version, ProtocolLimits.ProtocolVersion, RuntimeInformation.FrameworkDescription);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/status", Json(StatusAsync)).Needs(Scope.Read);
        routes.MapGet("/status/actors", Json(_ => Task.FromResult(
            new ActorTreeShape([.. node.ActorTree()])))).Needs(Scope.Read);
        routes.MapGet("/limits", Json(_ => Task.FromResult(
            new LimitsShape([.. node.Limits().Select(LimitShape.Of)])))).Needs(Scope.Read);
        routes.MapGet("/metrics", MetricsAsync).Needs(Scope.Read);
        routes.MapGet("/names", Json(_ => Task.FromResult(new DisplayNames(node).List())))
            .Needs(Scope.Read);
        routes.MapPost("/sync", Json(SyncAsync)).ReadsBody().Needs(Scope.Admin);

        // The checks write to the disk and dial peers, and their results contain paths.
        routes.MapPost(
            "/checks", Json(context => SetupChecks.RunAsync(node, context.RequestAborted)))
            .Needs(Scope.Admin);

        // Not cancelled with the request: a disconnect must not leave the rotation undecided.
        routes.MapPost("/key/rotate", Json(async _ => ResponseMapper.Shape(
            await node.RotateKeyAsync(CancellationToken.None)))).Needs(Scope.Admin);

        // Load balancers and wget --spider probe with HEAD.
        string[] probing = [HttpMethods.Get, HttpMethods.Head];
        routes.MapMethods("/healthz", probing, AnswerLive).Needs(Scope.Open);
        routes.MapMethods("/readyz", probing, ReadyAsync).Needs(Scope.Open);
        routes.MapGet("/version", Json(_ => Task.FromResult(Version))).Needs(Scope.Read);
    }

    /// <summary>Answers requests while the node starts: a large one takes its time.</summary>
    public static Task AnswerStarting(HttpContext context) => context.Request.Path.Value switch
    {
        "/healthz" => AnswerLive(context),
        "/readyz" => WriteAsync(context, StatusCodes.Status503ServiceUnavailable,
            new HealthShape("not-ready", ["starting"])),
        _ => throw new ApiException(StatusCodes.Status503ServiceUnavailable, "not-started",
            "This node is still starting, and its log shows the progress. Try again shortly."),
    };

    private static Task AnswerLive(HttpContext context) =>
        WriteAsync(context, StatusCodes.Status200OK, new HealthShape("live", []));

    private async Task<StatusShape> StatusAsync(HttpContext context)
    {
        var stop = context.RequestAborted;
        var counting = UnlessSlowAsync(node.ActorsAsync(stop), stop);
        var subscriptions = await UnlessSlowAsync(node.AllSubscriptionsAsync(stop), stop);
        var actors = await counting ?? node.Actors();
        return ResponseMapper.Shape(node.Status(), options, refusals.Counters) with
        {
            Actors = [.. actors.Select(ResponseMapper.Shape)],
            Subscriptions = subscriptions?.Select(SubscriptionRoutes.Shape).ToArray(),
        };
    }

    /// <summary>Returns null if the store fails or is slow.</summary>
    private async Task<T?> UnlessSlowAsync<T>(Task<T> read, CancellationToken stop)
        where T : struct
    {
        try
        {
            return await read.WaitAsync(StoreWaitMax, Clocks.Of(node), stop);
        }
        catch (Exception e) when (e is GossipException or TimeoutException)
        {
            return null;
        }
    }

    private async Task MetricsAsync(HttpContext context)
    {
        // These reads update the gauges. If the store is slow, the last values are served.
        await Task.WhenAny(Task.WhenAll(node.MeasureConsumersAsync(), node.MeasureTopicsAsync())
            .WaitAsync(StoreWaitMax, Clocks.Of(node), context.RequestAborted));
        var text = new MetricsText().Observe(node);
        histograms.All.ToList().ForEach(histogram => text.Add(histogram));
        foreach (var (limit, count) in refusals.All)
        {
            text.Add("gossip.api.rejected", true, "How often a limit of the API was reached.",
                count, new KeyValuePair<string, object?>("limit", limit));
        }

        context.Response.ContentType = MetricsText.ContentType;
        await context.Response.WriteAsync(text.ToString(), context.RequestAborted);
    }

    /// <summary>Answers whether the node is ready; the reasons need the scope read.</summary>
    private async Task ReadyAsync(HttpContext context)
    {
        string[] service = serviceNotReady() is { } reason ? [reason] : [];
        using var deadline = node.Readiness.CreateProbeDeadline();
        var stop = context.RequestAborted;
        string[] reasons = isStopping()
            ? ["stopping"]
            : [.. await node.Readiness.ProbeAsync(deadline.Token, stop), .. service];
        string[] problems =
            [.. ProblemText.Describe(node.Problems.Read()).Select(node.MakeReadable)];
        var (code, state, why) = reasons.Length > 0
                ? (StatusCodes.Status503ServiceUnavailable, "not-ready", reasons)
            : problems.Length > 0 ? (StatusCodes.Status200OK, "degraded", problems)
            : (StatusCodes.Status200OK, "ready", reasons);
        await WriteAsync(
            context, code, new HealthShape(state, ApiCaller.IsKnown(context) ? why : []));
    }

    /// <summary>Compares with one peer, or with all when none is given.</summary>
    private async Task<SyncsShape> SyncAsync(HttpContext context)
    {
        var (peer, method) = await ReadSyncAsync(context);
        var results = await node.SyncAsync(peer, method, context.RequestAborted);
        return new([.. results
            .OrderBy(result => result.Did, StringComparer.Ordinal)
            .Select(ResponseMapper.Shape)]);
    }

    /// <summary>Reads with whom to compare, and how; null: all peers, as configured.</summary>
    internal static async Task<(Did? Peer, string? Method)> ReadSyncAsync(HttpContext context)
    {
        var request = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.SyncRequestShape, "{\"peer\":DID,\"method\":NAME}");
        return (Peer(request?.Peer), request?.Method);
    }

    /// <summary>Reads a peer's DID; null when none is given.</summary>
    internal static Did? Peer(string? text) => text is null ? null
        : PastedText.TryParseDid(text, out var did, out var reason) ? did
        : throw ApiException.Invalid("peer-invalid", reason);
}
