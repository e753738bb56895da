using System.Text;

namespace Gossip.Host.Configuration.Hocon;

/// <summary>Reads and formats dotted paths. Dots inside quotes do not separate words.</summary>
internal static class PathReader
{
    /// <summary>Reads a path, up to the first token that cannot be part of it.</summary>
    public static string[] Read(TokenCursor tokens)
    {
        tokens.SkipSpaces();
        var start = tokens.Current;
        if (!start.IsText)
        {
            throw new HoconException(start.Location, start.Kind == TokenKind.OpenSubstitution
                ? "A substitution cannot be part of a key. Write the key in full."
                : $"Expected a key, found {start}.");
        }

        var elements = new List<string>();
        var element = new StringBuilder();
        var isQuoted = false;
        var spaces = "";
        for (; tokens.Current.IsText || tokens.Current.Kind == TokenKind.Space; tokens.Take())
        {
            var token = tokens.Current;
            if (token.Kind == TokenKind.Space)
            {
                spaces += token.Text;
                continue;
            }

            element.Append(spaces);
            spaces = "";
            if (token.Kind == TokenKind.Quoted)
            {
                element.Append(token.Text);
                isQuoted = true;
                continue;
            }

            var words = token.Text.Split('.');
            foreach (var word in words[..^1])
            {
                element.Append(word);
                EndElement();
            }

            element.Append(words[^1]);
        }

        EndElement();
        return elements.Count <= HoconLimits.DepthMax
            ? [.. elements]
            : throw new HoconException(start.Location,
                $"This key has {elements.Count} parts, but the limit is {HoconLimits.DepthMax}.");

        void EndElement()
        {
            if (element.Length == 0 && !isQuoted)
            {
                throw new HoconException(start.Location,
                    "This key has a dot with nothing before or after it. Remove the dot, or write "
                    + "\"\" for an empty part.");
            }

            elements.Add(element.ToString());
            element.Clear();
            isQuoted = false;
        }
    }

    /// <summary>Formats a path as in a file.</summary>
    public static string Show(IEnumerable<string> path) => string.Join('.', path.Select(word =>
        word.Length > 0 && word.All(c => char.IsLetterOrDigit(c) || c is '-' or '_')
            ? word
            : $"\"{word}\""));
}
