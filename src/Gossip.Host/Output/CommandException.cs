using Gossip.Actors;

namespace Gossip.Host.Output;

/// <summary>
/// Error that ends a command: a code for scripts, and a message that says what to do.
/// </summary>
internal class CommandException(
    int exitCode, string code, string message, Exception? inner = null)
    : Exception(message, inner)
{
    public int ExitCode => exitCode;

    public string Code => code;

    public static CommandException Usage(string message) =>
        new(Contracts.ExitCode.Usage, "usage", message);

    public static CommandException Failed(string code, string message) =>
        new(Contracts.ExitCode.Failed, code, message);

    /// <summary>The error of a node, or of its listener, that could not start.</summary>
    public static CommandException AtStart(GossipException refusal) =>
        new(Contracts.ExitCode.AtStart(refusal.Code), refusal.Code, refusal.Message);

    /// <summary>Reads a file that a user named.</summary>
    /// <exception cref="CommandException">usage: it cannot be read.</exception>
    public static T Reading<T>(Func<T> read, string advice = "Specify a readable file.")
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Usage($"{e.Message} {advice}");
        }
    }
}
