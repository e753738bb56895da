using Gossip.Actors;
using Gossip.Actors.Api.Contracts.Serialization;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Shortens a message to one line of the dashboard.</summary>
internal static class MessageRows
{
    /// <summary>A key is a link to its search, so it is cut much later than a line.</summary>
    public const int HeaderLengthMax = 1000;

    private const int LineBytesMax = 200;

    public static string Name(MessagePosition at) => $"{at.Position}.{at.Index}";

    /// <summary>The payload is null for an erased entry.</summary>
    public static MessageRowShape RowOf(
        MessagePosition at, long time, string author, Payload? payload)
    {
        if (payload is null)
        {
            return new(Name(at), time, author, null, null, null, null);
        }

        var subject = HeaderOf(Payload.SubjectHeader);
        return new(
            Name(at), time, author, Shorten(subject), payload.Data.Length,
            PayloadText.Beginning(payload.Data.Span, LineBytesMax), Shorten(TypeOf(payload)))
        {
            Key = HeaderOf(Buckets.KeyHeader) is { } key
                ? PayloadText.Shorten(key, HeaderLengthMax)
                : null,
            DeletedKey = HeaderOf(LatestHeaders.Deleted) == "true"
                ? Shorten(HeaderOf(LatestHeaders.Key))
                : null,
        };

        string? HeaderOf(string name) => payload.Headers.FirstOrDefault(h => h.Key == name).Value;
    }

    private static string? TypeOf(Payload payload)
    {
        var contentType = ContentTypes.Of(payload);
        return ContentTypes.TypeNameIn(contentType) ?? contentType?.Split(';', 2)[0].Trim();
    }

    private static string? Shorten(string? text) =>
        text is null ? null : PayloadText.Shorten(text, LineBytesMax);
}
