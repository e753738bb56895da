using System.Globalization;
using System.Text;

namespace Gossip.Actors.Protocol.Peers;

/// <summary>
/// The rule for names of nodes. A name is only shown to people: it proves nothing, and need not be
/// unique.
/// </summary>
internal static class NodeName
{
    /// <summary>Room for one label of a host name, such as the name of a pod.</summary>
    public const int BytesMax = 64;

    public static bool IsValid(string text) =>
        IsPrintable(text) && Encoding.UTF8.GetByteCount(text) <= BytesMax;

    /// <summary>Whether a text is visible, and cannot break or reverse the line that shows it.
    /// </summary>
    public static bool IsPrintable(string text) =>
        !string.IsNullOrWhiteSpace(text)
        && text.EnumerateRunes().All(rune => rune != Rune.ReplacementChar
            && Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control
                or UnicodeCategory.Format or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator));

    /// <summary>Names a node in a sentence. Names are not unique, so its id follows.</summary>
    public static string Describe(string? name, string? id) =>
        name is null ? $"{id}" : $"{name} ({id})";

    /// <summary>Reads a peer's name; null if it has none, or an invalid one.</summary>
    public static string? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= BytesMax && Encoding.UTF8.GetString(bytes) is var text && IsValid(text)
            ? text
            : null;
}
