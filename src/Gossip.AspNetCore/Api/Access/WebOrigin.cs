namespace Gossip.AspNetCore.Api;

/// <summary>Parses the origin of a web page: its scheme, host and port.</summary>
internal static class WebOrigin
{
    /// <summary>
    /// Returns null unless the text is an HTTP or HTTPS URL without a user, path, query or
    /// fragment. The results are equal if the origins are.
    /// </summary>
    public static Uri? Parse(string? text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/", Fragment: "" }
            ? uri
            : null;
}
