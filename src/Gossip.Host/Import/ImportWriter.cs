using System.Diagnostics;
using Gossip.Host.Contracts;
using Gossip.Host.Output;

namespace Gossip.Host.Import;

/// <summary>Writes the result of an import as HOCON, with its notes as comments.</summary>
internal static class ImportWriter
{
    private const int ColumnsMax = 100;

    public static string Write(ImportedConfiguration imported) => string.Join('\n',
    [
        .. Comment($"Imported from {imported.Source} by gossip mqtt import.", "# "),
        .. imported.Notes.GroupBy(note => note.Kind).SelectMany(LinesOf),
        "",
        "gossip {",
        .. imported.Settings.SelectMany(LinesOf).Skip(1),
        "}",
        "",
    ]);

    public static string HeadingOf(ImportNoteKind kind) => kind switch
    {
        ImportNoteKind.LeftOut => "Listeners that are left out",
        ImportNoteKind.UnusableFile => "Files that the node cannot use",
        ImportNoteKind.StopsWorking => "What stops working",
        ImportNoteKind.Warning => "Warnings",
        ImportNoteKind.Dropped => "Settings that are not carried over",
        _ => "Check before you start the node",
    };

    /// <summary>Returns one line without control characters.</summary>
    public static string Describe(ImportNote note) => Visible(
        $"{MosquittoLine.Locate(note.File, note.Line)}: "
        + (note.Setting is null ? note.Reason : $"{note.Setting}: {note.Reason}"));

    private static IEnumerable<string> LinesOf(IGrouping<ImportNoteKind, ImportNote> notes) =>
    [
        "#",
        $"# {HeadingOf(notes.Key)}:",
        .. notes.SelectMany(note => Comment(Describe(note), "# - ")),
    ];

    private static IEnumerable<string> LinesOf(ImportedSetting setting) =>
    [
        .. setting.Comment is { } comment ? Comment(comment, "  # ").Prepend("") : [],
        .. setting.Value is string[] ? [""] : Array.Empty<string>(),
        $"  {setting.Key} = {Literal(setting.Value)}",
    ];

    private static string Literal(object value) => value switch
    {
        bool isOn => isOn ? "true" : "false",
        long number => $"{number}",
        string text => $"\"{string.Concat(text.Select(Escape))}\"",
        string[] and [] => "[]",
        string[] items => $"[\n{string.Concat(items.Select(item => $"    {Literal(item)}\n"))}  ]",
        _ => throw new UnreachableException(),
    };

    private static string Escape(char c) => c is '"' or '\\' ? $"\\{c}"
        : c is '\t' || Visible($"{c}").Length > 1 ? $"\\u{(int)c:x4}"
        : $"{c}";

    private static string Visible(string text) =>
        ControlCharacters.Escape(ControlCharacters.EscapeLineEnds(text));

    /// <summary>Wraps a text. Further lines are indented as far as the first.</summary>
    private static List<string> Comment(string text, string start)
    {
        List<string> lines = [start.TrimEnd()];
        foreach (var (index, word) in Visible(text).Split(' ').Index())
        {
            if (index > 0 && lines[^1].Length + word.Length >= ColumnsMax)
            {
                lines.Add(start.Replace('-', ' ')[..^1]);
            }

            lines[^1] += $" {word}";
        }

        return lines;
    }
}
