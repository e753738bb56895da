using System.CommandLine;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Node;

namespace Gossip.Host.Commands;

/// <summary><c>gossip seed</c> and <c>gossip member</c>: run a node in the foreground.</summary>
internal static class NodeCommand
{
    public static Command Create(NodeRole role, TimeProvider time)
    {
        var flags = new NodeFlags(role);

        // The demo's nodes must not outlive it, even when it is killed.
        var untilInputEnds = new Option<bool>("--until-input-ends") { Hidden = true };
        var help = CommandHelp.Of(
            role.Description, ExitCode.OfNode, $"gossip {role.Name} --data DIR --topic news");
        var command = new Command(role.Name, help) { untilInputEnds };
        flags.AddTo(command);
        return command.Does(async (result, terminal, stop) =>
        {
            var configuration = flags.Read(role, result).Checked();
            foreach (var note in configuration.Notes)
            {
                terminal.Note(note);
            }

            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            if (result.GetValue(untilInputEnds))
            {
                _ = CancelAtInputEndAsync(ended);
            }

            var settings = configuration.Settings with
            {
                Options = SeatDirectory.DropIfUnusable(configuration),
                IsJson = result.GetValue(CommandRun.Json),
                KeyPassphrase = NodeKey.PassphraseOfEnvironment(),
            };
            return await NodeProcess.RunAsync(settings, terminal, time, ended.Token);
        });
    }

    private static async Task CancelAtInputEndAsync(CancellationTokenSource ended)
    {
        await using var input = Console.OpenStandardInput();
        await input.CopyToAsync(Stream.Null);
        await ended.CancelAsync();
    }
}
