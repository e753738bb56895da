using System.Text.RegularExpressions;
using Gossip.Actors.Storage;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>
/// A list with one item on each line, and the problems that were found in it. No field can contain
/// a separator or a quote, so the same rule reads typed lists and the exports of spreadsheets.
/// </summary>
internal sealed partial class ListFile
{
    /// <summary>A file of another kind has a problem in every line.</summary>
    private const int ProblemsShownMax = 20;

    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];

    private ListFile(string path, string text)
    {
        Path = path;
        Lines = [.. text.ReplaceLineEndings("\n").Split('\n').Select(Parse)];
    }

    public string Path { get; }

    public IReadOnlyList<Line> Lines { get; }

    /// <summary>The lines that have fields, without Excel's line that names the separator.
    /// </summary>
    public IEnumerable<Line> Rows =>
        Lines.Where(line => line.Fields.Length > 0).SkipWhile(line => line.Fields is ["sep="]);

    /// <exception cref="CommandException">The file cannot be read.</exception>
    public static ListFile Read(string path)
    {
        try
        {
            return new(path, SavedText.Decode(File.ReadAllBytes(path)));
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CommandException.Usage($"The file '{path}' cannot be read: {e.Message}");
        }
    }

    public string At(int line, string problem) => $"{Path}, line {line}: {problem}";

    public void AddError(int line, string problem) => _errors.Add(At(line, problem));

    public void AddWarning(int line, string problem) => _warnings.Add(At(line, problem));

    /// <summary>Shows the warnings, and fails if there are errors.</summary>
    /// <param name="terminal">Gets the warnings.</param>
    /// <param name="content">What each line must have.</param>
    /// <exception cref="CommandException">usage: a line has an error.</exception>
    public void Report(Terminal terminal, string content)
    {
        foreach (var warning in _warnings.Take(ProblemsShownMax))
        {
            terminal.Warn(warning);
        }

        if (_warnings.Count - ProblemsShownMax is > 0 and var more)
        {
            terminal.Warn($"{Path} has {Plural.Of(more, "more warning")}.");
        }

        if (_errors.Count > 0)
        {
            throw CommandException.Usage(
                string.Join('\n', _errors.Take(ProblemsShownMax))
                + $"\nNothing was changed, because of {Plural.Of(_errors.Count, "error")}. Each "
                + $"line must have {content} only, or begin with #.");
        }
    }

    private static Line Parse(string text, int index)
    {
        string[] all = [.. Field().Matches(text).Select(field => field.Value)];
        string[] fields = [.. all.TakeWhile(field => field[0] != '#')];
        return new(index + 1, fields, all[fields.Length..]);
    }

    [GeneratedRegex("""[^\s,;|"'“”‘’]+""")]
    private static partial Regex Field();

    /// <param name="Number">The number of the line, counted from 1.</param>
    /// <param name="Fields">The fields before any comment.</param>
    /// <param name="Comment">The words of the comment.</param>
    public sealed record Line(int Number, string[] Fields, string[] Comment)
    {
        public string Text => string.Join(' ', Fields);
    }
}
