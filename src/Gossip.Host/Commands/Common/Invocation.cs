using System.CommandLine;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>One run of the command line, and where it writes.</summary>
/// <param name="open">Opens the terminal, for JSON (true) or for text.</param>
internal sealed class Invocation(Func<bool, Terminal> open) : InvocationConfiguration
{
    public Terminal TerminalFor(bool isJson) => open(isJson);
}
