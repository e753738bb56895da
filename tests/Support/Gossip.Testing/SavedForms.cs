using System.Text;

namespace Gossip.Tests;

/// <summary>The bytes of a text as different editors and shells save it.</summary>
internal static class SavedForms
{
    private static readonly Encoding[] Encodings =
        [Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32];

    private static readonly string[] Marks = ["", "\uFEFF"];
    private static readonly string[] Endings = ["\n", "\r\n", "\r"];

    /// <summary>Only UTF-8 can be read without a byte order mark.</summary>
    public static IEnumerable<byte[]> Of(string text) =>
        from encoding in Encodings
        from mark in encoding is UTF8Encoding ? Marks : ["\uFEFF"]
        from ending in Endings
        select encoding.GetBytes(mark + text.Replace("\n", ending, StringComparison.Ordinal));
}
