using System.Buffers;

namespace Gossip.Actors.Platform.Telemetry;

/// <summary>
/// Formats the commands that messages suggest, so that they can be pasted into a POSIX shell
/// whatever names and paths they contain.
/// </summary>
internal static class ShellCommand
{
    private const string EndOfOptions = " -- ";

    private static readonly SearchValues<char> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@%+:,./_-");

    /// <summary>Formats a command. Arguments that look like options follow <c>--</c>.</summary>
    /// <param name="command">The fixed words, such as <c>gossip topics join</c>.</param>
    /// <param name="arguments">The values of the arguments, unquoted.</param>
    /// <param name="options">The results of <see cref="Option"/>, concatenated.</param>
    public static string Format(string command, string[] arguments, string options = "")
    {
        var words = string.Join(' ', arguments.Select(Quote));
        return Array.Exists(arguments, LooksLikeOption)
            ? $"{command}{options}{EndOfOptions}{words}"
            : $"{command} {words}".TrimEnd() + options;
    }

    /// <summary>Formats an option with its value, and a space before it.</summary>
    public static string Option(string name, string value) =>
        $" {name}{(LooksLikeOption(value) ? '=' : ' ')}{Quote(value)}";

    /// <summary>Adds options to a result of <see cref="Format"/>.</summary>
    public static string AddOptions(string line, string options)
    {
        var isQuoted = false;
        for (var i = 0; i < line.Length; i++)
        {
            if (!isQuoted && line.AsSpan(i).StartsWith(EndOfOptions, StringComparison.Ordinal))
            {
                return line.Insert(i, options);
            }

            isQuoted ^= line[i] == '\'';
            i += !isQuoted && line[i] == '\\' ? 1 : 0;
        }

        return line + options;
    }

    private static string Quote(string value) =>
        value.Length > 0 && !value.AsSpan().ContainsAnyExcept(Plain)
            ? value
            : $"'{value.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private static bool LooksLikeOption(string value) =>
        value.StartsWith('-') || value.Split(':', '=')[0] is "/h" or "/?";
}
