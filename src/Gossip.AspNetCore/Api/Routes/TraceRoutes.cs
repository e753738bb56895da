using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes that tell what became of an entry, and why a node lacks it.</summary>
internal sealed class TraceRoutes(GossipNode node)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/trace", Json(TraceAsync)).ReadsQuery("entry", "topic").Needs(Scope.Read);
        routes.MapGet("/topics/{name}/causality", Json(CompareAsync))
            .ReadsQuery("first", "second")
            .Needs(Scope.Read);
        routes.MapGet("/diagnosis", Json(DiagnoseAsync))
            .ReadsQuery("entry", "topic", "to")
            .Needs(Scope.Read);
        routes.MapGet("/missing", Json(FindMissingAsync))
            .ReadsQuery("topic", "to")
            .Needs(Scope.Read);
        routes.MapPost("/peers/{did}/mend", Json(MendAsync)).Needs(Scope.Admin);
    }

    private async Task<TraceShape> TraceAsync(HttpContext context)
    {
        var route = await node.TraceAsync(Entry(context), Topic(context), context.RequestAborted);
        var history = await node.FindClockAsync(route, context.RequestAborted);
        var clock = history is null ? null : VectorClockShape.Of(history);
        return TraceShape.Of(route) with { Clock = clock };
    }

    private async Task<CausalityShape> CompareAsync(HttpContext context)
    {
        var (order, reason) = await node.ExplainOrderAsync(
            RequestParameters.Topic(context), Message(context, "first"), Message(context, "second"),
            context.RequestAborted);
        return new(ApiJson.NameOf(order), reason);
    }

    private async Task<DiagnosisShape> DiagnoseAsync(HttpContext context) => DiagnosisShape.Of(
        await node.DiagnoseAsync(
            Entry(context), Node(context.Request.Query["to"]), Topic(context),
            context.RequestAborted));

    private async Task<AllMissingShape> FindMissingAsync(HttpContext context)
    {
        var to = Node(context.Request.Query["to"]);
        var missing = await node.DiagnoseMissingAsync(to, Topic(context), context.RequestAborted);
        return new($"{to}", [.. missing.Select(MissingShape.Of)], [.. node.WarningsAbout(to)]);
    }

    private async Task<MendedShape> MendAsync(HttpContext context)
    {
        var did = Node((string)context.Request.RouteValues["did"]!);
        await node.MendAsync(did, context.RequestAborted);
        return new($"{did}");
    }

    /// <summary>The node with this DID; this one if none is given.</summary>
    private Did Node(string? text) => NodeRoutes.Peer(text) ?? node.Did;

    private static string Entry(HttpContext context) =>
        (string?)context.Request.Query["entry"] ?? throw ApiException.Invalid(
            "entry-invalid",
            "The parameter entry must be an entry id, the beginning of one, or a slot (LOG#SEQ).");

    private static string Message(HttpContext context, string parameter) =>
        (string?)context.Request.Query[parameter] ?? throw ApiException.Invalid(
            GossipErrorCodes.EntryInvalid, $"The parameter {parameter} must identify a message.");

    private static TopicName? Topic(HttpContext context)
    {
        string? text = context.Request.Query["topic"];
        text = text is null ? null : PastedText.TrimTopic(text);
        return text is null ? null
            : TopicName.Refusal(text) is { } reason
            ? throw ApiException.Invalid("topic-invalid", reason)
            : new(text);
    }
}
