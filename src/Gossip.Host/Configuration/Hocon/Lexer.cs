using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Splits a HOCON text into tokens, without comments. An invalid token is reported, and the rest of
/// its line is still read, so that one mistake does not hide the next.
/// </summary>
internal static partial class Lexer
{
    private const string TripleQuote = "\"\"\"";
    private const string Escapes = "\"\\/bfnrt";
    private const int HexDigits = 4;
    private const string Escaped = "\"\\/\b\f\n\r\t";

    /// <summary>Reads all tokens; the last is <see cref="TokenKind.End"/>.</summary>
    public static IReadOnlyList<Token> Read(
        HoconSource source, string text, Action<HoconException> report)
    {
        var tokens = new List<Token>();
        var (line, lineStart) = (1, 0);
        foreach (var match in Lexeme().EnumerateMatches(text))
        {
            var lexeme = text.AsSpan(match.Index, match.Length);
            if (lexeme is not (['#', ..] or ['/', '/', ..]))
            {
                tokens.Add(Read(lexeme, new(source, line, match.Index - lineStart + 1), report));
            }

            if (lexeme.LastIndexOf('\n') is >= 0 and var last)
            {
                line += lexeme.Count('\n');
                lineStart = match.Index + last + 1;
            }
        }

        tokens.Add(new(TokenKind.End, "", new(source, line, text.Length - lineStart + 1)));
        return tokens;
    }

    /// <summary>
    /// Comment, line end, white space (Unicode separators, BOM, ASCII's), string in three quotes
    /// (of more at its end, the last three close it), string in its line, number as in JSON,
    /// unquoted text, or any other character. Strings that are not closed match, too.
    /// </summary>
    [GeneratedRegex("""
        (?:\#|//)[^\n]*
        |\n
        |[\t\v\f\r\uFEFF\x1c-\x1f\p{Z}]+
        |"{3}[\s\S]*?"{3,}|"{3}[\s\S]*
        |"(?>(?:[^"\\\n]+|\\[^\n])*)"?
        |-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?
        |(?>(?:[^\n\t\v\f\r\uFEFF\x1c-\x1f\p{Z}$"{}[\]:=,+\#`^?!@*&\\/]+|/(?!/))+)
        |\+=|\$\{\??|[\s\S]
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex Lexeme();

    private static Token Read(
        ReadOnlySpan<char> lexeme, SourceLocation location, Action<HoconException> report)
    {
        try
        {
            var kind = KindOf(lexeme, location);
            return new(
                kind, kind == TokenKind.Quoted ? Unquote(lexeme, location) : $"{lexeme}", location);
        }
        catch (HoconException e)
        {
            report(e);
            return new(TokenKind.Broken, "", location);
        }
    }

    private static TokenKind KindOf(ReadOnlySpan<char> lexeme, SourceLocation location) =>
        lexeme switch
        {
            "\n" => TokenKind.NewLine,
            "," => TokenKind.Comma,
            ":" => TokenKind.Colon,
            "=" => TokenKind.EqualSign,
            "+=" => TokenKind.PlusEqual,
            "{" => TokenKind.OpenBrace,
            "}" => TokenKind.CloseBrace,
            "[" => TokenKind.OpenBracket,
            "]" => TokenKind.CloseBracket,
            "${" or "${?" => TokenKind.OpenSubstitution,
            "$" => throw new HoconException(location,
                "'$' begins a substitution, ${KEY}. To write a literal '$', put the value in "
                + "quotes."),
            ['+' or '`' or '^' or '?' or '!' or '@' or '*' or '&' or '\\'] =>
                throw new HoconException(location,
                    $"'{lexeme}' is not allowed outside quotes. Write the value as \"…\"."),
            ['"', ..] => TokenKind.Quoted,
            [(>= '0' and <= '9'), ..] or ['-', (>= '0' and <= '9'), ..] => TokenKind.Number,
            [(>= '\t' and <= '\r') or (>= '\x1c' and <= '\x1f') or '\uFEFF', ..] => TokenKind.Space,
            [var first, ..] => char.IsSeparator(first) ? TokenKind.Space : TokenKind.Bare,
            [] => throw new System.Diagnostics.UnreachableException(),
        };

    /// <summary>Reads a string by JSON's rules; one in three quotes is taken literally.</summary>
    private static string Unquote(ReadOnlySpan<char> lexeme, SourceLocation location)
    {
        if (lexeme.StartsWith(TripleQuote))
        {
            return lexeme.Length >= 2 * TripleQuote.Length && lexeme.EndsWith(TripleQuote)
                ? $"{lexeme[TripleQuote.Length..^TripleQuote.Length]}"
                : throw new HoconException(location,
                    "This string is never closed. Add \"\"\" at its end.");
        }

        var text = new StringBuilder();
        for (var i = 1; i < lexeme.Length; i++)
        {
            var (letter, place) = (lexeme[i], location with { Column = location.Column + i });
            if (letter == '"')
            {
                return text.ToString();
            }

            if (letter < ' ')
            {
                throw new HoconException(place,
                    $"This string contains a control character (U+{(int)letter:X4}). Write it as "
                    + $"\\u{(int)letter:x4}.");
            }

            if (letter == '\\')
            {
                letter = Unescape(lexeme[++i..])
                    ?? throw new HoconException(place,
                        "This escape sequence is unknown. The valid ones are \\\" \\\\ \\/ \\b \\f "
                        + "\\n \\r \\t \\uXXXX.");
                i += lexeme[i] == 'u' ? HexDigits : 0;
            }

            text.Append(letter);
        }

        throw new HoconException(location,
            "This string is not closed on its line. Add '\"', or use \"\"\" for a string of "
            + "several lines.");
    }

    /// <summary>Letter that an escape stands for, without its backslash; null: none.</summary>
    private static char? Unescape(ReadOnlySpan<char> escape) =>
        Escapes.IndexOf(escape[0], StringComparison.Ordinal) is >= 0 and var index ? Escaped[index]
        : escape is ['u', ..] && escape.Length > HexDigits && ushort.TryParse(
            escape.Slice(1, HexDigits), NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture, out var code) ? (char)code
        : null;
}
