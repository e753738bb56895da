using Gossip.Host.Output;

namespace Gossip.Host.Import;

/// <summary>Splits the text of a Mosquitto configuration file into its settings.</summary>
internal static class MosquittoParser
{
    /// <exception cref="CommandException">usage: a line is no setting.</exception>
    public static IReadOnlyList<MosquittoLine> Parse(string file, string text) =>
    [
        .. from line in text.Split('\n').Index()
           let content = line.Item.Trim()
           where content is [not '#', ..]
           select Parse(file, line.Index + 1, content),
    ];

    private static MosquittoLine Parse(string file, int number, string content)
    {
        var parts = content.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries);
        var line = new MosquittoLine(file, number, parts[0], parts.ElementAtOrDefault(1) ?? "");

        // The line is not quoted, because a file of another kind can hold passwords.
        if (line.Value is "" || !line.Name.All(IsInName))
        {
            throw line.Error(
                "This line is not a setting of mosquitto.conf. Each line must have a name, a space "
                + "and a value, or begin with #, and the file must be UTF-8.");
        }

        return line.Value.AsSpan().ContainsAny('\0', '\uFFFD')
            ? throw line.Error($"The value of {line.Name} is not text. Save the file as UTF-8.")
            : line;
    }

    private static bool IsInName(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-';
}
