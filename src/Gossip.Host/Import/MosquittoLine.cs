using System.Globalization;
using Gossip.Host.Output;

namespace Gossip.Host.Import;

/// <summary>A setting in one of Mosquitto's configuration files.</summary>
/// <param name="File">The path of the file.</param>
/// <param name="Number">The number of the line, counted from 1.</param>
/// <param name="Name">The first word.</param>
/// <param name="Value">The rest of the line. Mosquitto knows no quotes or comments in it.</param>
internal sealed record MosquittoLine(string File, int Number, string Name, string Value)
{
    /// <summary>The words of the value, up to one that begins with #.</summary>
    public string[] Words =>
    [
        .. Value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .TakeWhile(word => word[0] != '#'),
    ];

    public string Word => Words.FirstOrDefault("");

    /// <exception cref="CommandException">usage: the value is no switch.</exception>
    public bool ToSwitch() => Word switch
    {
        "true" or "1" => true,
        "false" or "0" => false,
        _ => throw Invalid("true or false"),
    };

    /// <exception cref="CommandException">usage: the value is no number in the range.</exception>
    public long ToNumber(long min, long max = uint.MaxValue) =>
        long.TryParse(Word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var n)
        && n >= min && n <= max
            ? n
            : throw Invalid($"a whole number from {min} to {max}");

    /// <exception cref="CommandException">usage: the value is none of these.</exception>
    public string ToChoice(params string[] choices) =>
        choices.Contains(Word) ? Word : throw Invalid($"one of {string.Join(", ", choices)}");

    /// <exception cref="CommandException">usage: the value is no duration.</exception>
    public long ToSeconds()
    {
        const long Hour = 3600;
        const long Day = 24 * Hour;
        var unit = Word.LastOrDefault() switch
        {
            's' => 1,
            'h' => Hour,
            'd' => Day,
            'w' => 7 * Day,
            'm' => 30 * Day,
            'y' => 365 * Day,
            _ => 0,
        };
        return unit > 0 && int.TryParse(Word[..^1], CultureInfo.InvariantCulture, out var count)
            && count > 0
                ? count * unit
                : throw Invalid("a positive number followed by h, d, w, m or y, such as 14d");
    }

    /// <exception cref="CommandException">usage: the value is no path of this machine.</exception>
    public string ToPath(MosquittoPaths paths) => Value.Contains('\r', StringComparison.Ordinal)
        ? throw Invalid("a path")
        : paths.Resolve(Value) ?? throw Error(
            $"The path of {Name} is in no --volume. Copy it out of the container, and add a "
            + "--volume for the copy.");

    public CommandException Error(string problem) =>
        CommandException.Usage($"{Locate(File, Number)}: {problem}");

    public static string Locate(string file, int? number) =>
        ControlCharacters.EscapeLineEnds(number is null ? file : $"{file}, line {number}");

    /// <summary>After a control character, another line with a password can follow.</summary>
    private CommandException Invalid(string expected)
    {
        var start = string.Concat(Value.TakeWhile(c => !char.IsControl(c)));
        var rest = start == Value ? "" : ", followed by a control character";
        return Error($"The value of {Name} must be {expected}, but it is '{start}'{rest}.");
    }
}
