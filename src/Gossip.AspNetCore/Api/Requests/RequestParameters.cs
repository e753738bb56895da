using System.Globalization;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore.Api;

/// <summary>Reads parameters from the path and the query of a request.</summary>
internal static class RequestParameters
{
    /// <summary>
    /// Reads a topic's name. A slash inside it arrives as %2F: routing leaves that one encoded.
    /// </summary>
    public static TopicName Topic(HttpContext context)
    {
        var text = TopicText(context);
        return TopicName.Refusal(text) is { } reason
            ? throw ApiException.Invalid("topic-invalid", reason)
            : new(text);
    }

    /// <summary>
    /// Reads a reference to a topic: its name if it is public, else label@owner/id. A topic that
    /// this node carries already needs no id.
    /// </summary>
    public static TopicRef TopicRef(HttpContext context, GossipNode node)
    {
        var text = TopicText(context);
        return Actors.Protocol.TopicRef.TryParse(text, out var topic, out var reason) ? topic
            : TopicName.Refusal(text) is null && node.Find(new(text)) is { } carried ? carried
            : throw ApiException.Invalid("topic-invalid", reason);
    }

    /// <summary>Reads the topic in the path, without validating it.</summary>
    public static string TopicText(HttpContext context) =>
        PastedText.TrimTopic((string)context.Request.RouteValues["name"]!)
            .Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Reads a name at the end of the path, from the raw URL: routing decodes all characters but
    /// %2F, which cannot be undone.
    /// </summary>
    public static string LastSegment(HttpContext context)
    {
        var path = RawPath(context);
        return Uri.UnescapeDataString(path[(path.LastIndexOf('/') + 1)..]);
    }

    /// <summary>Returns the path as the client sent it, including any prefix.</summary>
    public static string RawPath(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;

        // ASP.NET Core's TestServer has no raw URL.
        return target is null or "" ? context.Request.Path.Value! : target.Split('?')[0];
    }

    /// <summary>Reads a query parameter that can be missing, but not repeated.</summary>
    public static string? Parameter(HttpContext context, string name) =>
        context.Request.Query[name] is { Count: <= 1 } values
            ? (string?)values
            : throw ApiException.Invalid("query-invalid", $"The parameter {name} is repeated.");

    /// <summary>Reads the required query parameter id.</summary>
    public static string IdIn(HttpContext context) => Parameter(context, "id")
        ?? throw ApiException.Invalid("query-invalid", "The parameter id is required.");

    public static ReadPosition? After(string? text) =>
        text is null ? null
        : ReadPosition.TryParse(text, out var position) ? position
        : throw ApiException.Invalid("position-invalid",
            $"The position '{text}' is invalid. Use a number, or position.index such as 17.0. A "
            + "stream also takes the whole id of an event.");

    /// <summary>Refuses a call that affects more than its caller may have meant.</summary>
    public static void RequireAll(HttpContext context, string effect, string otherwise)
    {
        if (!Flag(context, "all"))
        {
            throw ApiException.Invalid(
                "query-invalid", $"{effect} To confirm that, add all=true. {otherwise}");
        }
    }

    public static int Limit(HttpContext context, int fallback, int max)
    {
        string? text = context.Request.Query["limit"];
        return text is null ? fallback
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
                && limit >= 1 && limit <= max ? limit
            : throw ApiException.Invalid("limit-invalid",
                $"The parameter limit must be from 1 to {max}, not '{text}'.");
    }

    /// <summary>Reads ?name, ?name=true or ?name=false; any other value is refused.</summary>
    public static bool Flag(HttpContext context, string name)
    {
        string? text = context.Request.Query[name];
        return text?.ToLowerInvariant() switch
        {
            null or "false" => false,
            "" or "true" => true,
            _ => throw ApiException.Invalid(
                "query-invalid", $"The parameter {name} must be true or false, not '{text}'."),
        };
    }
}
