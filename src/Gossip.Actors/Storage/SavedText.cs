using System.Text;

namespace Gossip.Actors.Storage;

/// <summary>
/// Reads text with a <see cref="StreamReader"/>: in the encoding of its byte order mark, or else in
/// the one that the user has named, or else as UTF-8.
/// </summary>
internal static class SavedText
{
    /// <summary>With a preamble, so that the reader keeps it after the mark of UTF-8.</summary>
    private static readonly Encoding Default = new UTF8Encoding(true, throwOnInvalidBytes: true);

    /// <summary>Returns an encoding that throws for invalid bytes, or null if it is unknown.
    /// </summary>
    public static Encoding? FindEncoding(string name)
    {
        var encoder = EncoderFallback.ExceptionFallback;
        var decoder = DecoderFallback.ExceptionFallback;
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name, encoder, decoder)
                ?? Encoding.GetEncoding(name, encoder, decoder);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    /// <summary>Pass everything that the reader returns to <see cref="Check"/>.</summary>
    public static StreamReader Open(Stream input, Encoding? named = null, int bufferBytes = -1) =>
        new(input, named ?? Default, detectEncodingFromByteOrderMarks: true, bufferBytes, true);

    /// <summary>
    /// Refuses what the reader lets through. After the mark of another encoding, it turns invalid
    /// bytes into U+FFFD, and UTF-16 without a mark can be valid UTF-8 or Windows-1252.
    /// </summary>
    /// <exception cref="DecoderFallbackException">The text was not decoded correctly.</exception>
    public static void Check(StreamReader reader, ReadOnlySpan<char> text)
    {
        if (reader.CurrentEncoding.DecoderFallback is DecoderReplacementFallback
            ? text.Contains('\uFFFD')
            : RefusesNul(reader) && text.Contains('\0'))
        {
            throw new DecoderFallbackException();
        }
    }

    /// <summary>Names the cause, as words that follow a subject such as "The input".</summary>
    public static string Describe(StreamReader reader, DecoderFallbackException error) =>
        error.BytesUnknown is null && RefusesNul(reader)
            ? "has a NUL character, like UTF-16 without a byte order mark"
            : $"is not valid {reader.CurrentEncoding.WebName.ToUpperInvariant()}";

    /// <summary>Decodes a whole text. If it has no LF, each CR becomes one.</summary>
    /// <exception cref="UndecodableTextException">The text is invalid in its encoding.</exception>
    public static string Decode(byte[] bytes, Encoding? named = null)
    {
        using var reader = Open(new MemoryStream(bytes), named);
        try
        {
            var text = reader.ReadToEnd();
            Check(reader, text);
            return WithLineFeeds(text);
        }
        catch (DecoderFallbackException e)
        {
            var text = DecodeLossy(bytes).AsSpan();
            var before = text[..Math.Max(0, text.IndexOfAny('\uFFFD', '\0'))];
            throw new UndecodableTextException(1 + before.Count('\n'), Describe(reader, e));
        }
    }

    /// <summary>
    /// Turns invalid bytes into U+FFFD. It is for files of keys, tokens and passwords, which must
    /// open whatever their comments contain, and whose parsers report a damaged line.
    /// </summary>
    public static string DecodeLossy(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return WithLineFeeds(reader.ReadToEnd());
    }

    private static bool RefusesNul(StreamReader reader) =>
        reader.CurrentEncoding.IsSingleByte || ReferenceEquals(reader.CurrentEncoding, Default);

    private static string WithLineFeeds(string text) =>
        text.Contains('\n', StringComparison.Ordinal) ? text : text.Replace('\r', '\n');
}

/// <summary>A line of a text is invalid in the text's encoding.</summary>
internal sealed class UndecodableTextException(int line, string cause)
    : IOException($"Line {line} {cause}. Save the file as UTF-8.")
{
    public int Line => line;

    /// <summary>The words that follow the subject, such as "is not valid UTF-8".</summary>
    public string Cause => cause;
}
