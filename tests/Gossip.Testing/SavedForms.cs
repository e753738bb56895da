using System.Text;

namespace Gossip.Tests;

/// <summary>The bytes of a text as different editors and shells save it.</summary>
internal static class SavedForms
{
    private static readonly Encoding[] Encodings =
        [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32];

    /// <summary>Nothing saves UTF-32 without a byte order mark.</summary>
    public static IEnumerable<byte[]> Of(string text) =>
        from encoding in Encodings
        from mark in encoding is UTF32Encoding ? ["\uFEFF"] : new[] { "", "\uFEFF" }
        from ending in new[] { "\n", "\r\n", "\r" }
        select encoding.GetBytes(mark + text.Replace("\n", ending, StringComparison.Ordinal));
}
