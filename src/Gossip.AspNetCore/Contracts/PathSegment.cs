namespace Gossip.AspNetCore.Contracts;

/// <summary>Says which names and keys can be a segment of a URL's path.</summary>
internal static class PathSegment
{
    /// <summary>
    /// Whether clients, proxies and servers take the text for a step in the path, even if it is
    /// percent-encoded (RFC 3986, sections 5.2.4 and 6.2.2).
    /// </summary>
    public static bool IsDotSegment(string? text) => text is "." or "..";

    /// <summary>Returns why the text cannot be a segment, or null if it can.</summary>
    public static string? RefusalOf(string text) => text.Length == 0 || IsDotSegment(text)
        ? $"The name or key '{text}' cannot be used in a URL."
        : null;
}
