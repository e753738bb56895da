namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Include statement: <c>include "x"</c>, <c>include file("x")</c> or
/// <c>include required(file("x"))</c>. <c>classpath("x")</c> names a file that is part of the
/// program.
/// </summary>
internal sealed record IncludeStatement(
    string Name, bool IsRequired, bool IsResource, SourceLocation Location)
{
    private const string Forms =
        "include \"FILE\", include file(\"FILE\") or include required(\"FILE\")";

    /// <summary>Whether an unquoted <c>include</c> follows, where a field begins.</summary>
    public static bool IsAhead(TokenCursor tokens) =>
        tokens.Current is { Kind: TokenKind.Bare, Text: "include" };

    public static IncludeStatement Read(TokenCursor tokens)
    {
        var location = tokens.Take().Location;
        var opening = "";
        for (; tokens.Current.Kind != TokenKind.Quoted; tokens.Take())
        {
            if (tokens.Current.Kind is not (
                TokenKind.Bare or TokenKind.Space or TokenKind.NewLine))
            {
                throw new HoconException(tokens.Current.Location,
                    $"Expected {Forms}, found {tokens.Current}. To use include as a key, put it in "
                    + "quotes.");
            }

            opening += tokens.Current.Kind == TokenKind.Bare ? tokens.Current.Text : "";
        }

        var name = tokens.Take();
        var isRequired = opening.StartsWith("required(", StringComparison.Ordinal);
        switch (isRequired ? opening["required(".Length..] : opening)
        {
            case "url(":
                throw new HoconException(location,
                    "Only files can be included. Copy the content to a file next to this one, and "
                    + "write include \"FILE\".");
            case ("" or "file(" or "classpath(") and var form:
                Close(tokens, opening.Count(c => c == '('));
                return Check(new(name.Text, isRequired, form == "classpath(", location), name);
            default:
                throw new HoconException(location, $"Expected {Forms}.");
        }
    }

    private static void Close(TokenCursor tokens, int count)
    {
        var closing = "";
        while (closing.Length < count && tokens.Current.Kind is (
            TokenKind.Bare or TokenKind.Space))
        {
            closing += tokens.Take() is { Kind: TokenKind.Bare } token ? token.Text : "";
        }

        if (closing != new string(')', count))
        {
            throw new HoconException(tokens.Current.Location,
                $"Expected '{new string(')', count)}' after the file name.");
        }
    }

    private static IncludeStatement Check(IncludeStatement include, Token name) =>
        name.Text.Contains("://", StringComparison.Ordinal)
            ? throw new HoconException(name.Location,
                "Only files can be included. Copy the content to a file next to this one.")
            : name.Text.Length == 0 || name.Text.Contains('\0', StringComparison.Ordinal)
                ? throw new HoconException(name.Location, "Expected a file name.")
                : include;
}
