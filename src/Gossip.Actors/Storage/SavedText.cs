using System.Text;

namespace Gossip.Actors.Storage;

/// <summary>
/// Reads text as editors and shells save it: as UTF-8, UTF-16 or UTF-32, with or without a byte
/// order mark. Windows PowerShell, for example, writes UTF-16 for <c>&gt;</c>.
/// </summary>
internal static class SavedText
{
    /// <summary>The number of bytes at the start of a text that reveal its encoding.</summary>
    private const int SampleBytes = 64;

    /// <summary>The mark of UTF-32 begins with that of UTF-16, so it comes first.</summary>
    private static readonly Encoding[] Marked =
    [
        new UTF8Encoding(true, throwOnInvalidBytes: true),
        new UTF32Encoding(false, true, throwOnInvalidCharacters: true),
        new UTF32Encoding(true, true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(false, true, throwOnInvalidBytes: true),
        new UnicodeEncoding(true, true, throwOnInvalidBytes: true),
    ];

    /// <summary>
    /// Returns the encoding of a text, which throws for invalid bytes, and the length of its byte
    /// order mark. A text that reveals no other encoding counts as UTF-8.
    /// </summary>
    public static (Encoding Encoding, int MarkBytes) Detect(ReadOnlySpan<byte> start)
    {
        foreach (var encoding in Marked)
        {
            if (start.StartsWith(encoding.Preamble))
            {
                return (encoding, encoding.Preamble.Length);
            }
        }

        var sample = start[..Math.Min(start.Length, SampleBytes)];
        return (IsUtf16(sample, high: 1) ? Marked[^2]
            : IsUtf16(sample, high: 0) ? Marked[^1]
            : Marked[0], 0);
    }

    /// <summary>Whether more bytes could make these the beginning of a longer mark.</summary>
    public static bool IsPartOfMark(ReadOnlySpan<byte> start)
    {
        foreach (var encoding in Marked)
        {
            if (encoding.Preamble.Length > start.Length && encoding.Preamble.StartsWith(start))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Decodes a text without its byte order mark. If it has no LF, each CR becomes one.
    /// </summary>
    /// <param name="bytes">The whole text.</param>
    /// <param name="isStrict">Whether invalid bytes throw. Otherwise they become U+FFFD.</param>
    /// <exception cref="DecoderFallbackException">The text has invalid bytes.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes, bool isStrict)
    {
        var (encoding, markBytes) = Detect(bytes);
        var text = (isStrict ? encoding : Encoding.GetEncoding(encoding.CodePage))
            .GetString(bytes[markBytes..]);
        return text.Contains('\n', StringComparison.Ordinal) ? text : text.Replace('\r', '\n');
    }

    /// <summary>In UTF-16, the high byte of each ASCII character is zero.</summary>
    private static bool IsUtf16(ReadOnlySpan<byte> sample, int high)
    {
        var (characters, ascii) = (sample.Length / 2, 0);
        for (var i = 0; i < characters; i++)
        {
            ascii += sample[2 * i + high] == 0
                && sample[2 * i + 1 - high] is 9 or 10 or 13 or (>= 32 and < 127) ? 1 : 0;
        }

        return characters >= 2 && 4 * ascii >= 3 * characters;
    }
}
