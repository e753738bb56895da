using System.CommandLine;
using System.CommandLine.Help;

namespace Gossip.Host.Commands;

/// <summary>
/// Lays out help. The description of a command consists of a one-line summary, optional details and
/// an example. Lists of commands show only the summaries.
/// </summary>
internal static class CommandHelp
{
    public const string ExampleHeading = "\n\nExample:\n  ";

    /// <summary>Longer lines are hard to read, also in a wide terminal.</summary>
    private const int ColumnsMax = 100;

    public static string Of(string summary, string example) => summary + ExampleHeading + example;

    public static string Of(string summary, string details, string example) =>
        Of($"{summary}\n\n{details}", example);

    public static string SummaryOf(Command command) => command.Description!.Split('\n')[0];

    /// <summary>Prepares a command for the parser's help, which lists whole descriptions.</summary>
    public static void Prepare(HelpAction help, Command command)
    {
        help.MaxWidth = Math.Min(help.MaxWidth, ColumnsMax);
        foreach (var subcommand in command.Subcommands)
        {
            subcommand.Description = SummaryOf(subcommand);
        }
    }
}
