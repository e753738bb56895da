using System.CommandLine;
using System.CommandLine.Completions;
using Gossip.Host.Commands;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists commands, arguments and flags under each of their names.</summary>
internal static class CommandSurface
{
    public static IEnumerable<string> List() => Describe("gossip", GossipCommand.Create());

    private static IEnumerable<string> Describe(string path, Command command) =>
    [
        path,
        .. When(
            command.Action is not null && !command.Options.Any(option => option.Required),
            $"{path}: needs no flag or subcommand"),
        .. command.Arguments.SelectMany((argument, index) =>
            Describe($"{path}: argument {index + 1} {argument.Name}", argument)),
        .. from option in command.Options
           from name in option.Aliases.Prepend(option.Name)
           from item in Describe($"{path} {name}", option)
           select item,
        .. from child in command.Subcommands
           from name in child.Aliases.Prepend(child.Name)
           from item in Describe($"{path} {name}", child)
           select item,
    ];

    private static IEnumerable<string> Describe(string path, Argument argument) =>
    [
        path,
        .. When(argument.Arity.MinimumNumberOfValues == 0, $"{path} is optional"),
        .. ValuesOf(argument).Select(value => $"{path} accepts {value}"),
    ];

    private static IEnumerable<string> Describe(string path, Option option)
    {
        var isSwitch = option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0;
        return
        [
            isSwitch ? path : $"{path} VALUE",
            .. When(option.Recursive, $"{path} applies to subcommands"),
            .. When(option.Arity.MaximumNumberOfValues > 1, $"{path} can be repeated"),
            .. (isSwitch ? [] : ValuesOf(option)).Select(value => $"{path} accepts {value}"),
        ];
    }

    private static IEnumerable<string> ValuesOf(Symbol symbol) =>
        symbol.GetCompletions(CompletionContext.Empty).Select(item => item.Label);

    private static string[] When(bool condition, string item) => condition ? [item] : [];
}
