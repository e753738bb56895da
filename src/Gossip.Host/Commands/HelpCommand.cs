using System.CommandLine;

namespace Gossip.Host.Commands;

/// <summary><c>gossip help COMMAND</c>: the same as <c>gossip COMMAND --help</c>.</summary>
internal static class HelpCommand
{
    public static Command Create()
    {
        var path = new Argument<string[]>("COMMAND")
        {
            Description = "The command, with any subcommand. Default: a list of all commands.",
        };
        return new Command("help", CommandHelp.Of(
            "Shows the help of a command.", "gossip help topics join"))
        {
            path,
        }.Does((result, terminal, _) =>
        {
            var words = result.GetValue(path) ?? [];
            var parsed = CommandLineParser.Parse(words).Result;
            return parsed.UnmatchedTokens.Count > 0
                ? throw UsageError.Of(parsed)
                : GossipCommand.RunAsync([.. words, "--help"], new(_ => terminal));
        });
    }
}
