namespace Gossip.Host.Configuration.Hocon;

/// <summary>
/// Parses tokens into objects and lists. A wrong field or element is reported and skipped.
/// Substitutions stay unresolved: they may refer to other files.
/// </summary>
/// <remarks>
/// Akka.NET's parser is not used, because it fails on several of this project's files and misreads
/// a file that lacks a closing brace.
/// </remarks>
/// <param name="tokens">The text.</param>
/// <param name="includedAt">The key under which this text is included.</param>
/// <param name="report">Gets each error.</param>
/// <param name="include">Gets each include, what to put it into, and under which key.</param>
internal sealed class Parser(
    TokenCursor tokens,
    string[] includedAt,
    Action<HoconException> report,
    Action<IncludeStatement, HoconNode.Object, string[]> include)
{
    // Path of the current object from the root of the configuration, includes considered.
    private readonly List<string> _path = [.. includedAt];
    private int _lists;

    /// <returns>An object, or a list when the text begins with '['.</returns>
    public HoconNode Read()
    {
        tokens.SkipLines();
        var first = tokens.Current;
        if (first.Kind is not (TokenKind.OpenBrace or TokenKind.OpenBracket))
        {
            return ReadFields(new(first.Location), null);
        }

        try
        {
            HoconNode root = first.Kind == TokenKind.OpenBrace ? ReadObject() : ReadList();
            tokens.SkipLines();
            return tokens.Current.Kind == TokenKind.End
                ? root
                : throw new HoconException(tokens.Current.Location,
                    "Expected the end of the file after the block that began in line "
                    + $"{first.Location.Line}, found {tokens.Current}. Check for an extra "
                    + "bracket.");
        }
        catch (HoconException e)
        {
            report(e);
            return new HoconNode.Object(first.Location);
        }
    }

    private HoconNode.Object ReadObject()
    {
        var open = tokens.Take();
        Deeper(open, 1);
        return ReadFields(new(open.Location), open);
    }

    private HoconNode.Object ReadFields(HoconNode.Object target, Token? open)
    {
        while (!EndsObject(open))
        {
            ReadItem(() => ReadField(target),
                "Write one setting per line, or separate settings with commas");
        }

        return target;
    }

    private bool EndsObject(Token? open)
    {
        while (true)
        {
            tokens.SkipLines();
            var token = tokens.Current;
            switch (token.Kind)
            {
                case TokenKind.CloseBrace when open is not null:
                    tokens.Take();
                    return true;
                case TokenKind.CloseBracket when open is not null && _lists > 0:
                case TokenKind.End when open is not null:
                    report(new(open.Value.Location, "'{' is never closed. Add '}'."));
                    return true;
                case TokenKind.End:
                    return true;
                case TokenKind.CloseBrace or TokenKind.CloseBracket:
                    report(new(token.Location,
                        $"{token} has no matching opening bracket. Remove it."));
                    tokens.Take();
                    break;
                default:
                    return false;
            }
        }
    }

    /// <summary>
    /// Reads a field or an element. What <paramref name="read"/> returns adds it, once a valid
    /// separator follows.
    /// </summary>
    private void ReadItem(Func<Action> read, string rule)
    {
        var start = tokens.Index;
        try
        {
            var add = read();
            ReadSeparator(rule);
            add();
        }
        catch (HoconException e)
        {
            report(e);
            tokens.SkipSetting();
            if (tokens.Index == start)
            {
                tokens.Take();
            }
        }
    }

    private Action ReadField(HoconNode.Object target)
    {
        if (IncludeStatement.IsAhead(tokens))
        {
            var statement = IncludeStatement.Read(tokens);

            // Inside a list there is no path below which substitutions could be looked up.
            string[] at = _lists > 0 ? [] : [.. _path];
            return () => include(statement, target, at);
        }

        var key = tokens.Current;
        var path = PathReader.Read(tokens);
        var isNextLine = tokens.SkipLines();
        var separator = tokens.Current;
        if (separator.Kind is TokenKind.Colon or TokenKind.EqualSign or TokenKind.PlusEqual)
        {
            tokens.Take();
        }
        else if (separator.Kind != TokenKind.OpenBrace)
        {
            throw new HoconException(isNextLine ? key.Location : separator.Location,
                $"Expected '=', ':' or '{{' after '{PathReader.Show(path)}', found "
                + (isNextLine ? "the end of the line." : $"{separator}."));
        }

        Deeper(key, path.Length);
        _path.AddRange(path);
        try
        {
            var value = ReadValue(separator);
            var isAppend = separator.Kind == TokenKind.PlusEqual;
            return () => target.Assign(path, new(key.Location, value, isAppend));
        }
        finally
        {
            _path.RemoveRange(_path.Count - path.Length, path.Length);
        }
    }

    private HoconNode.List ReadList()
    {
        var open = tokens.Take();
        Deeper(open, 1);
        var list = new HoconNode.List(open.Location);
        _lists++;
        try
        {
            while (!EndsList(open))
            {
                ReadItem(
                    () =>
                    {
                        var element = ReadValue(open);
                        return () => list.Elements.Add(element);
                    },
                    "Write one element per line, or separate elements with commas");
            }

            return list;
        }
        finally
        {
            _lists--;
        }
    }

    private bool EndsList(Token open)
    {
        tokens.SkipLines();
        return tokens.Current.Kind is TokenKind.End or TokenKind.CloseBrace
            ? throw new HoconException(open.Location, "'[' is never closed. Add ']'.")
            : tokens.TakeIf(TokenKind.CloseBracket);
    }

    /// <summary>Requires line ends, one comma, or a closing bracket (not consumed).</summary>
    private void ReadSeparator(string rule)
    {
        var hasLine = tokens.SkipLines();
        if (tokens.TakeIf(TokenKind.Comma))
        {
            tokens.SkipLines();
            if (tokens.Current.Kind == TokenKind.Comma)
            {
                throw new HoconException(tokens.Current.Location,
                    "There are two commas in a row. Remove one.");
            }
        }
        else if (!hasLine && tokens.Current.Kind is not (
            TokenKind.End or TokenKind.CloseBrace or TokenKind.CloseBracket))
        {
            throw new HoconException(tokens.Current.Location,
                tokens.Current.Kind is TokenKind.Colon or TokenKind.EqualSign
                    ? $"{tokens.Current} inside a value requires quotes. Write the value as \"…\"."
                    : $"Unexpected {tokens.Current} after the value. {rule}.");
        }
    }

    private void Deeper(Token at, int by)
    {
        if (_path.Count + _lists + by > HoconLimits.DepthMax)
        {
            throw new HoconException(at.Location,
                $"The nesting is deeper than {HoconLimits.DepthMax} levels. Reduce it.");
        }
    }

    /// <summary>
    /// Reads one value: everything side by side in a line, that is texts with the spaces between
    /// them, lists, objects and substitutions.
    /// </summary>
    /// <param name="after">Token before the value: '=', '[' …</param>
    private HoconNode ReadValue(Token after)
    {
        var isNextLine = tokens.SkipLines();
        var location = tokens.Current.Location;
        var parts = new List<HoconNode>();
        while (ReadPart() is { } part)
        {
            parts.Add(part);
        }

        if (isNextLine && tokens.Current.Kind is TokenKind.EqualSign or TokenKind.Colon)
        {
            throw Missing(after.Location);
        }

        return parts switch
        {
            [] => throw Missing(isNextLine ? after.Location : location),
            [var only] => only,
            _ => Join(parts, location),
        };

        HoconException Missing(SourceLocation at) => new(at,
            $"A value is missing after {after}, before {tokens.Current}. For an empty string, "
            + "write \"\".");
    }

    /// <summary>Reads the next texts together, or a list, an object or a substitution.</summary>
    private HoconNode? ReadPart()
    {
        var texts = new List<Token>();
        while (tokens.Current.IsText || tokens.Current.Kind == TokenKind.Space)
        {
            texts.Add(tokens.Take());
        }

        var isLast = tokens.Current.Kind is not (
            TokenKind.OpenBrace or TokenKind.OpenBracket or TokenKind.OpenSubstitution
            or TokenKind.Broken);

        // Spaces after the last part do not belong to the value.
        while (isLast && texts is [.., { Kind: TokenKind.Space }])
        {
            texts.RemoveAt(texts.Count - 1);
        }

        if (texts.Count > 0)
        {
            return Fold(texts);
        }

        return tokens.Current.Kind switch
        {
            TokenKind.OpenBrace => ReadObject(),
            TokenKind.OpenBracket => ReadList(),
            TokenKind.OpenSubstitution => ReadSubstitution(),
            TokenKind.Broken => throw new HoconException(tokens.Current.Location, ""),
            _ => null,
        };
    }

    private HoconNode.Substitution ReadSubstitution()
    {
        var open = tokens.Take();
        var path = PathReader.Read(tokens);
        return tokens.TakeIf(TokenKind.CloseBrace)
            ? new(path, includedAt, open.Text.EndsWith('?'), open.Location)
            : throw new HoconException(tokens.Current.Location,
                $"Expected '}}' at the end of '{open.Text}{PathReader.Show(path)}', found "
                + $"{tokens.Current}.");
    }

    /// <summary>Joins texts into one; a single text keeps its type.</summary>
    private static HoconNode.Literal Fold(List<Token> texts)
    {
        var first = texts[0];
        var kind = first.Kind switch
        {
            _ when texts.All(token => token.Kind == TokenKind.Space) => LiteralKind.Blank,
            _ when texts.Count > 1 => LiteralKind.Text,
            TokenKind.Number => LiteralKind.Number,
            TokenKind.Bare when first.Text is "true" or "false" => LiteralKind.Boolean,
            TokenKind.Bare when first.Text is "null" => LiteralKind.Null,
            _ => LiteralKind.Text,
        };
        var text = texts.Count == 1
            ? first.Text
            : string.Concat(texts.Select(token => token.Text));
        return new(text, kind, first.Location);
    }

    private static HoconNode.Concatenation Join(List<HoconNode> parts, SourceLocation location)
    {
        var kinds = parts.Where(part => part is not (
            HoconNode.Substitution or HoconNode.Literal { Kind: LiteralKind.Blank })).ToArray();
        return Array.Find(kinds, part => part.GetType() != kinds[0].GetType()) is { } other
            ? throw new HoconException(other.Location,
                $"Cannot concatenate {kinds[0].KindName} and {other.KindName}. Start a new line, "
                + "or separate them with a comma.")
            : new(parts, location);
    }
}
