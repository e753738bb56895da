using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;

namespace Gossip.Host.Commands;

/// <summary>
/// Parses a command line so that a value that a script passes on is never replaced by the content
/// of a file, and is never dropped as a request for help while the command reports success.
/// </summary>
internal static class CommandLineParser
{
    /// <summary>Bundling is off because it would read <c>-hello</c> as <c>-h</c>.</summary>
    private static readonly ParserConfiguration Configuration = new()
    {
        ResponseFileTokenReplacer = null,
        EnablePosixBundling = false,
    };

    /// <returns>
    /// The result, and the help flag if one stands where the command needs a value. Such a flag
    /// still shows the help, but the command must then fail.
    /// </returns>
    public static (ParseResult Result, string? AmbiguousFlag) Parse(string[] args)
    {
        var parsed = GossipCommand.Create().Parse(args, Configuration);
        if (parsed.Action is not HelpAction)
        {
            return (parsed, null);
        }

        var root = GossipCommand.Create();
        var help = root.Options.OfType<HelpOption>().Single();
        root.Options.Remove(help);
        var withoutHelp = root.Parse(args, Configuration);
        var arguments = (
            from argument in withoutHelp.CommandResult.Children.OfType<ArgumentResult>()
            from token in argument.Tokens
            select (token.Value, IsRequired: argument.Argument.Arity.MinimumNumberOfValues > 0))
            .ToArray();
        var flags = Array.FindAll(arguments, argument => IsSpellingOf(help, argument.Value));

        // "gossip publish -h" asks for help, although a topic could have that name.
        if (withoutHelp.Errors.Count > 0 || (flags.Length > 0 && arguments.Length == 1))
        {
            return (parsed, null);
        }

        // "/h" and "/?" are also paths, and what is not an argument was the value of an option.
        return Array.TrueForAll(flags, flag => flag.Value.StartsWith('/'))
            ? (withoutHelp, null)
            : (parsed, Array.Find(flags, flag => flag.IsRequired).Value);
    }

    /// <summary>The parser also accepts a flag that is followed by a colon or an equals sign.
    /// </summary>
    private static bool IsSpellingOf(Option option, string text) =>
        option.Aliases.Append(option.Name).Contains(text.Split(':', '=')[0]);
}
