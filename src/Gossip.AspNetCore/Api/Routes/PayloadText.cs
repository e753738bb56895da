using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Gossip.AspNetCore.Api;

/// <summary>Shortens what users have published to what a page can show.</summary>
internal static class PayloadText
{
    /// <summary>Binary formats are often valid UTF-8, but text lacks these control bytes.</summary>
    private static readonly SearchValues<byte> Binary = SearchValues.Create(
        [.. Enumerable.Range(0, 32).Except([9, 10, 13, 27]).Select(b => (byte)b)]);

    /// <summary>Returns the beginning of a text, or null if the bytes are not text.</summary>
    public static string? Beginning(ReadOnlySpan<byte> data, int bytesMax)
    {
        if (data.ContainsAny(Binary) || !Utf8.IsValid(data))
        {
            return null;
        }

        // A byte of the form 10xxxxxx continues a character.
        var end = Math.Min(data.Length, bytesMax);
        while (end < data.Length && (data[end] & 0xC0) == 0x80)
        {
            end--;
        }

        return Encoding.UTF8.GetString(data[..end]);
    }

    /// <summary>Returns a text, or its beginning and an ellipsis.</summary>
    public static string Shorten(string text, int lengthMax) => text.Length <= lengthMax
        ? text
        : $"{text[..(char.IsLowSurrogate(text[lengthMax]) ? lengthMax - 1 : lengthMax)]}…";
}
