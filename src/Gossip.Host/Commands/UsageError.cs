using System.CommandLine;
using System.CommandLine.Parsing;
using Gossip.Actors.Api.Options.Keys;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>Explains a command line that does not parse, and suggests what was meant.</summary>
internal static class UsageError
{
    /// <summary>Two changes cover swapped letters. Commands are too short for more.</summary>
    private const int ChangesMax = 2;

    /// <summary>The names that other messaging tools have for the same commands.</summary>
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.Ordinal)
    {
        ["consume"] = "tail",
        ["subscribe"] = "tail",
        ["sub"] = "tail",
        ["produce"] = "publish",
        ["send"] = "publish",
        ["ls"] = "list",
        ["rm"] = "remove",
        ["delete"] = "remove",
    };

    public static CommandException Of(ParseResult parsed) => CommandException.Usage(
        $"{UnknownCommand(parsed) ?? UnknownOption(parsed) ?? Others(parsed)} "
        + $"See: gossip {PathOf(parsed.CommandResult.Command)}--help");

    /// <summary>
    /// Whether the parser took an unknown option of publish, or its value, for the optional file.
    /// </summary>
    public static bool HasOptionAsFile(ParseResult parsed) =>
        IsPublish(parsed) && UnknownOption(parsed) is not null
        && parsed.GetValue<string>("FILE") is not (null or "-") and var file && !File.Exists(file);

    private static bool IsPublish(ParseResult parsed) =>
        parsed.CommandResult.Command.Name == "publish";

    private static string? UnknownCommand(ParseResult parsed) =>
        parsed.CommandResult.Command is { Subcommands.Count: > 0 } command
        && parsed.UnmatchedTokens is [[not '-', ..] word, ..]
            ? $"Unknown command '{PathOf(command)}{word}'."
                + Suggest(word, command.Subcommands, PathOf(command))
            : null;

    /// <summary>The parser takes an unknown option for an argument if one is missing.</summary>
    private static string? UnknownOption(ParseResult parsed)
    {
        var command = parsed.CommandResult;
        var name = command.Children.OfType<ArgumentResult>()
            .Where(_ => parsed.Tokens.All(token => token.Type != TokenType.DoubleDash))
            .SelectMany(argument => argument.Tokens.Select(token => token.Value))
            .Concat(parsed.UnmatchedTokens)
            .FirstOrDefault(word => word.StartsWith("--", StringComparison.Ordinal))?
            .Split('=')[0];
        return name is null
            ? null
            : $"Unknown option '{name}'."
                + Suggest(name, command.Command.Options.Append(CommandRun.Json), "");
    }

    private static string Others(ParseResult parsed) =>
        string.Join(" ", parsed.Errors.Select(error => error.Message))
        + (IsPublish(parsed) && parsed.UnmatchedTokens.Count > 0
            ? " To publish a text, put it in quotes after --message."
            : "");

    private static string Suggest(string word, IEnumerable<Symbol> symbols, string path)
    {
        string[] names = [.. symbols.Where(symbol => !symbol.Hidden).Select(symbol => symbol.Name)];
        var typed = word.ToLowerInvariant();
        var letters = typed.TrimStart('-').Length;
        var meant = Array.Find(names, name => name == Synonyms.GetValueOrDefault(typed))
            ?? Array.Find(
                names, name => letters >= 3 && name.StartsWith(typed, StringComparison.Ordinal))
            ?? names.Where(name => Math.Abs(name.Length - typed.Length) <= ChangesMax)
                .Select(name => (Changes: SpellingSuggestions.Distance(typed, name), Name: name))
                .Where(near => near.Changes <= Math.Min(ChangesMax, letters / 2))
                .OrderBy(near => near.Changes)
                .ThenBy(near => typed.Except(near.Name).Count() + near.Name.Except(typed).Count())
                .FirstOrDefault().Name;
        return meant is null ? "" : $" Did you mean '{path}{meant}'?";
    }

    private static string PathOf(Command command) =>
        command is RootCommand ? "" : $"{PathOf((Command)command.Parents.First())}{command.Name} ";
}
