using System.Text.RegularExpressions;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>Reads the content type of a payload, in every spelling that RFC 9110 allows.</summary>
internal static partial class ContentTypes
{
    public const string Text = "text/plain; charset=utf-8";

    public static bool IsHeader(string name) =>
        name.Equals(MessageTypes.ContentType, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the value of the header, or null if the payload has none.</summary>
    public static string? Of(Payload payload)
    {
        foreach (var (name, value) in payload.Headers)
        {
            if (IsHeader(name))
            {
                return value;
            }
        }

        return null;
    }

    public static bool IsText(string? contentType) =>
        contentType.AsSpan().TrimStart().StartsWith("text/", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns the value of the parameter <c>type</c>, or null. MediaTypeHeaderValue would refuse
    /// empty parameters, and the arbitrary media types that an application may have registered.
    /// </summary>
    public static string? TypeNameIn(string? contentType) => contentType is null
        ? null
        : Parameter().Matches(contentType)
            .LastOrDefault(p => p.Groups["name"].ValueSpan
                .Equals("type", StringComparison.OrdinalIgnoreCase))
            ?.Groups["value"].Value.Replace("\\", "", StringComparison.Ordinal);

    /// <summary>Returns the type that the content type among some headers names, or null.</summary>
    public static string? TypeNameIn(IEnumerable<KeyValuePair<string, string>> headers) =>
        TypeNameIn(headers.FirstOrDefault(header => IsHeader(header.Key)).Value);

    [GeneratedRegex("""
        ;[ \t]*(?<name>[^=; \t]+)=(?:"(?<value>(?:[^"\\]|\\.)*)"|(?<value>[^; \t]+))
        """)]
    private static partial Regex Parameter();
}
