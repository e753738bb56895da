using System.Text;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Finds words and names in JSON that no parser accepts. Parsers repeat all the text after such a
/// word in their error, several times over: megabytes.
/// </summary>
internal static class JsonTokenGuard
{
    /// <summary>Longest name accepted; all known names and headers are shorter.</summary>
    private const int NameBytesMax = 256;

    private const int ShownMax = 20;

    /// <summary>Describes the first invalid token, or null; does not validate the JSON.</summary>
    public static string? Odd(ReadOnlySpan<byte> json)
    {
        for (var at = 0; at < json.Length;)
        {
            if (json[at] == '"')
            {
                var end = EndOfText(json, at);
                if (end - at > NameBytesMax && IsName(json[end..]))
                {
                    return $"a property name has {end - at} bytes, and the limit is {NameBytesMax}";
                }

                at = end;
            }
            else if (char.IsAsciiLetter((char)json[at]))
            {
                var end = EndOfWord(json, at);
                if (!IsKnown(json[at..end]) && !IsPower(json, at, end))
                {
                    return $"'{Encoding.ASCII.GetString(json[at..Math.Min(end, at + ShownMax)])}' "
                        + "must be in quotes";
                }

                at = end;
            }
            else
            {
                at++;
            }
        }

        return null;
    }

    /// <summary>Index after the closing quote, or the end of the text.</summary>
    private static int EndOfText(ReadOnlySpan<byte> json, int at)
    {
        for (at++; at < json.Length && json[at] != '"'; at++)
        {
            at += json[at] == '\\' ? 1 : 0;
        }

        return Math.Min(at + 1, json.Length);
    }

    private static int EndOfWord(ReadOnlySpan<byte> json, int at)
    {
        while (at < json.Length && char.IsAsciiLetter((char)json[at]))
        {
            at++;
        }

        return at;
    }

    private static bool IsName(ReadOnlySpan<byte> after) =>
        after.TrimStart(" \r\n\t"u8) is [(byte)':', ..];

    private static bool IsKnown(ReadOnlySpan<byte> word) =>
        word.SequenceEqual("true"u8) || word.SequenceEqual("false"u8)
        || word.SequenceEqual("null"u8);

    /// <summary>Whether a word is the exponent sign of a number, as in 1e5.</summary>
    private static bool IsPower(ReadOnlySpan<byte> json, int at, int end) =>
        end == at + 1 && at > 0 && char.IsAsciiDigit((char)json[at - 1])
        && json[at] is (byte)'e' or (byte)'E';
}
