using Gossip.Actors;
using Gossip.Actors.Features.Trust.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Trust;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes for trust: list and explain scores, attest, revoke an attestation.</summary>
internal sealed class TrustRoutes(GossipNode node, GossipOptions options)
{
    private const int SubjectsDefault = 100;
    private const int SubjectsMax = 1000;
    private const int PathsMax = 1000;

    /// <summary>The lowest score there is: lists every identity that has one.</summary>
    private static readonly Score Any = Score.OfTrillionths(1);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/trust", Json(ListAsync)).ReadsQuery("from", "limit").Needs(Scope.Read);
        routes.MapPost("/trust", Json(AttestAsync)).ReadsBody().Needs(Scope.Admin);
        routes.MapGet("/trust/{did}", Json(async context => Shape(
            await node.TrustOfAsync(
                Viewpoint(context), Subject(context), context.RequestAborted),
            PathsMax))).ReadsQuery("from").Needs(Scope.Read);
        routes.MapDelete("/trust/{did}", Json(async context => Shape(
            await node.RevokeAttestationAsync(Subject(context), CancellationToken.None))))
            .Needs(Scope.Admin);
    }

    private async Task<TrustedShape> ListAsync(HttpContext context)
    {
        var viewpoint = Viewpoint(context);
        var limit = RequestParameters.Limit(context, SubjectsDefault, SubjectsMax);
        var all = await node.Trust.ReachingAsync(viewpoint, Any, context.RequestAborted);
        var shapes = new List<TrustShape>();
        foreach (var scoredIdentity in all.Take(limit))
        {
            // The list has only the number of paths; the paths are shown for a single subject.
            shapes.Add(Shape(
                await node.TrustOfAsync(viewpoint, scoredIdentity.Subject, context.RequestAborted),
                0));
        }

        return new(viewpoint.ToString(), all.Length, [.. shapes]);
    }

    private async Task<EdgeShape> AttestAsync(HttpContext context)
    {
        var (subject, weight, note) = await BodyAsync(context);

        // Not cancelled with the request: a disconnect must not leave it undecided.
        return Shape(await node.AttestAsync(subject, weight, note, CancellationToken.None));
    }

    internal static async Task<(Did Subject, double Weight, string Note)> BodyAsync(
        HttpContext context)
    {
        const string expected = "{\"subject\":DID,\"weight\":0.8,\"note\":\"…\"}";
        var shape = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.AttestShape, expected);
        return shape is { Subject: { } subject, Weight: { } weight }
            ? (Parse(subject), weight, shape.Note ?? "")
            : throw ApiException.Invalid(
                "body-invalid", $"Expected {expected}. The note is optional.");
    }

    private Did Viewpoint(HttpContext context)
    {
        string? text = context.Request.Query["from"];
        return text is null ? node.Did : Parse(text);
    }

    private static Did Subject(HttpContext context) =>
        Parse((string)context.Request.RouteValues["did"]!);

    private static Did Parse(string text) =>
        PastedText.TryParseDid(text, out var did, out var reason)
            ? did
            : throw ApiException.Invalid("did-invalid", reason);

    private TrustShape Shape(TrustScore score, int pathsMax) => new(
        score.Viewpoint.ToString(),
        score.Subject.ToString(),
        score.Score.Value,
        ApiJson.NameOf(options.Trust.ClassOf(score.Score)),
        score.Direct is { } direct ? Shape(direct) : null,
        score.Paths.Length,
        [
            .. score.Paths.Take(pathsMax).Select(path => new TrustPathShape(
                Shape(path.First), Shape(path.Second),
                path.First.Weight.Value * path.Second.Weight.Value)),
        ],
        score.Arithmetic);

    private static EdgeShape Shape(TrustEdge edge) => new(
        edge.From.ToString(), edge.To.ToString(), edge.Weight.Value, edge.Note, edge.Time,
        edge.Entry.ToString());
}
