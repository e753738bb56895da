using Gossip.Host.Commands;

namespace Gossip.Host.Tests;

/// <summary>
/// A command that asks a node, run in this process: one of its own takes a second to start. Nodes,
/// and whatever depends on pipes or signals, run as a <see cref="GossipProcess"/>.
/// </summary>
internal static class InProcess
{
    public static async Task<(int Code, string Output, string Error)> RunAsync(
        params string[] arguments)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await GossipCommand
            .RunAsync(arguments, new(isJson => new(output, error, isJson)))
            .WaitAsync(GossipProcess.Deadline);
        return (code, $"{output}", $"{error}");
    }
}
