using System.Text;
using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Output;

/// <summary>
/// Writes results to standard output, and progress and errors to standard error. A result that
/// cannot be written ends the command; a message on standard error is then lost. Any text may come
/// from a peer, so control characters are escaped, except in results that go to a file or a pipe.
/// </summary>
/// <param name="output">Null when standard output is closed.</param>
/// <param name="error">Standard error, for progress and errors.</param>
/// <param name="isJson">Whether results and errors are written as JSON.</param>
internal sealed class Terminal(TextWriter? output, TextWriter error, bool isJson)
{
    /// <summary>The code of a result that could not be written.</summary>
    public const string Unwritable = "output-unwritable";

    /// <summary>Whether standard error may show colors.</summary>
    public static readonly bool MayColour =
        IsLive && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"));

    private readonly HashSet<string> _warnings = [];

    public bool IsJson => isJson;

    /// <summary>Whether standard output is a terminal, and not a file or a pipe.</summary>
    public bool IsScreen { get; init; }

    /// <summary>Opens standard output as a pipe that is counted; null if it is not one.</summary>
    public Func<CountedPipe?> OpenPipe { get; init; } = () => null;

    /// <summary>Whether a line on standard error may be rewritten in place.</summary>
    public static bool IsLive => StandardStream.TakesEscapes(StandardStream.Error);

    public static Terminal Of(bool isJson) => new(
        StandardStream.IsClosed(StandardStream.Output) ? null : Console.Out, Console.Error, isJson)
    {
        IsScreen = !Console.IsOutputRedirected,
        OpenPipe = () => StandardStream.IsClosed(StandardStream.Output)
            ? null
            : CountedPipe.Open(StandardStream.Output),
    };

    /// <summary>Prints a line. It ends with LF on all systems, so payloads gain no CR.</summary>
    /// <exception cref="CommandException">Standard output cannot be written.</exception>
    public void Print(string line) =>
        Write($"{(IsScreen ? ControlCharacters.Escape(line) : line)}\n");

    /// <summary>Prints an item of a list on exactly one line, also to a file or a pipe.</summary>
    /// <exception cref="CommandException">Standard output cannot be written.</exception>
    public void PrintItem(string item) => Print(ControlCharacters.EscapeLineEnds(item));

    /// <summary>Writes to standard output as it is, without a line's end.</summary>
    /// <exception cref="CommandException">Standard output cannot be written.</exception>
    public void Write(string text)
    {
        try
        {
            (output ?? throw new IOException("It is closed")).Write(text);
        }
        catch (Exception e) when (IsUnwritable(e))
        {
            throw CannotWrite((e.InnerException ?? e).Message);
        }
    }

    public static CommandException CannotWrite(string why) =>
        CommandException.Failed(Unwritable, $"Standard output cannot be written: {why}.");

    public void Print(ReadOnlySpan<byte> utf8) => Print(Encoding.UTF8.GetString(utf8));

    public void Note(string line) =>
        Tell($"gossip: {ControlCharacters.Escape(line)}{Environment.NewLine}");

    /// <summary>Writes a warning once, however many requests of the command repeat it.</summary>
    public void Warn(string warning)
    {
        lock (_warnings)
        {
            if (_warnings.Add(warning))
            {
                Note($"warning: {warning}");
            }
        }
    }

    /// <summary>Replaces the last line; only on a terminal.</summary>
    public void Live(string line) => Tell($"\r{line}\u001b[K");

    public void EndLive() => Tell(Environment.NewLine);

    public int Fail(CommandException failure)
    {
        var line = isJson
            ? ApiJson.Text(new ErrorShape(failure.Code, failure.Message))
            : $"{(MayColour ? "\u001b[31mgossip:\u001b[0m" : "gossip:")} "
                + ControlCharacters.Escape(failure.Message);
        Tell($"{line}{Environment.NewLine}");
        return failure.ExitCode;
    }

    public static string Time(long milliseconds) => milliseconds == 0
        ? "never"
        : $"{DateTimeOffset.FromUnixTimeMilliseconds(milliseconds):yyyy-MM-ddTHH:mm:ssZ}";

    /// <summary>Prints columns as wide as their widest cell; numbers to the right.</summary>
    public void Table(IReadOnlyList<string> head, IEnumerable<string[]> rows)
    {
        foreach (var line in Columns(head, rows))
        {
            Print(line);
        }
    }

    /// <summary>Prints a row for each item, with a column for each of the functions.</summary>
    public void Table<T>(
        IEnumerable<T> items, params (string Head, Func<T, object?> Cell)[] columns)
    {
        foreach (var line in Columns(items, columns))
        {
            Print(line);
        }
    }

    /// <summary>The lines of a table with a row for each item.</summary>
    public static IEnumerable<string> Columns<T>(
        IEnumerable<T> items, params (string Head, Func<T, object?> Cell)[] columns) => Columns(
        [.. columns.Select(column => column.Head)],
        items.Select(item => columns.Select(column => $"{column.Cell(item)}").ToArray()));

    private static IEnumerable<string> Columns(
        IReadOnlyList<string> head, IEnumerable<string[]> rows)
    {
        string[][] lines = [[.. head], .. rows.Select(row => Array.ConvertAll(row, EscapeCell))];
        var widths = head.Select((_, i) => lines.Max(line => line[i].Length)).ToArray();
        var areNumbers = head.Select((_, i) => lines.Skip(1).All(l => IsNumber(l[i]))).ToArray();
        return lines.Select(line => string.Join("  ", line.Select((cell, i) =>
            areNumbers[i] ? cell.PadLeft(widths[i]) : cell.PadRight(widths[i]))).TrimEnd());
    }

    private static string EscapeCell(string cell) =>
        ControlCharacters.Escape(ControlCharacters.EscapeLineEnds(cell));

    private void Tell(string text)
    {
        try
        {
            error.Write(text);
        }
        catch (Exception e) when (IsUnwritable(e))
        {
            // There is no other stream to report this on.
        }
    }

    /// <summary>Whether a write failed. .NET calls a read-only stream a missing right.</summary>
    private static bool IsUnwritable(Exception e) =>
        e is IOException or UnauthorizedAccessException;

    private static bool IsNumber(string cell) => cell.Length > 0 && cell.All(char.IsAsciiDigit);
}
