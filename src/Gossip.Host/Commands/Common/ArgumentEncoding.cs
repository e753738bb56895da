using System.CommandLine;
using System.Text.Unicode;

namespace Gossip.Host.Commands;

/// <summary>
/// Detects arguments that are not UTF-8, in which .NET has replaced bytes with U+FFFD.
/// </summary>
internal static class ArgumentEncoding
{
    private const char Replacement = '\uFFFD';
    private const string CommandLineFile = "/proc/self/cmdline";

    /// <summary>Refuses such arguments, for a command that stores them as data.</summary>
    public static Command RequireUtf8(this Command command)
    {
        command.Validators.Add(result =>
        {
            var damaged = result.Children.SelectMany(child => child.Tokens).FirstOrDefault(
                token => token.Value.Contains(Replacement, StringComparison.Ordinal));
            if (damaged is not null && HasInvalidBytes())
            {
                result.AddError(
                    $"The argument '{damaged.Value}' is not valid UTF-8. Convert it, for example "
                    + "with iconv, or set the terminal to UTF-8.");
            }
        });
        return command;
    }

    /// <summary>The character itself is valid text, so only the original bytes can tell.</summary>
    private static bool HasInvalidBytes() =>
        File.Exists(CommandLineFile) && !Utf8.IsValid(File.ReadAllBytes(CommandLineFile));
}
