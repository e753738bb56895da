using System.Diagnostics.CodeAnalysis;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Reads DIDs and references to owned topics that a user has entered. They are too long to type, so
/// they often arrive with a space or a line end. What peers send is never read this way.
/// </summary>
internal static class PastedText
{
    /// <summary>Removes the white space around the name or reference of an owned topic.</summary>
    public static string TrimTopic(string text) =>
        text.Contains('@', StringComparison.Ordinal) ? text.Trim() : text;

    /// <summary>As <see cref="Did.TryParse"/>, but ignores surrounding white space.</summary>
    public static bool TryParseDid(
        string text, [NotNullWhen(true)] out Did? did, [NotNullWhen(false)] out string? reason) =>
        Did.TryParse(text.Trim(), out did, out reason);
}
