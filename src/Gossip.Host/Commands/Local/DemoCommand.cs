using System.CommandLine;
using Gossip.Actors.Storage;
using Gossip.Host.Contracts;
using Gossip.Host.Demo;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip demo</c>: publishes a file through local nodes, with a crash and a partition.
/// </summary>
internal static class DemoCommand
{
    // Shipped beside the executable, so that the demo runs from anywhere.
    private static readonly string Sample =
        Path.Combine(AppContext.BaseDirectory, "samples", "input.txt");

    // The demo keeps its input, and counts per line and node, in memory.
    private const long InputBytesMax = 64 * 1024 * 1024;

    // Enough for a message and the start of an exception.
    private const int LogLineShown = 400;

    public static Command Create(TimeProvider time)
    {
        var nodes = Option("--nodes", "N",
            $"The number of nodes, from 1 to {DemoSettings.NodesMax}.", 3)
            .Check(count => count is < 1 or > DemoSettings.NodesMax
                ? $"--nodes must be from 1 to {DemoSettings.NodesMax}."
                : null);
        var input = Option<FileInfo?>("--input", "FILE",
            "A file to publish line by line. Default: a built-in text.");
        var keep = Option<DirectoryInfo?>("--keep", "DIR",
            "Keep the nodes' data in this directory.");
        return new Command("demo",
            CommandHelp.Of(
                "Runs several nodes through a crash and a partition.",
                "Publishes a file through all nodes, kills and restarts one, and then cuts and "
                + "restores all connections. Exits with 0 only if all nodes have the same "
                + "messages, with none lost or duplicated.",
                "gossip demo --nodes 5"))
        {
            nodes, input, keep,
        }.Does(async (result, terminal, stop) =>
        {
            var directory = result.GetValue(keep)?.FullName;
            return await RunAsync(
                new(result.GetValue(nodes), ReadLines(result.GetValue(input)?.FullName ?? Sample),
                    directory ?? Directory.CreateTempSubdirectory("gossip-demo-").FullName,
                    directory is not null),
                terminal, time, stop);
        });
    }

    private static async Task<int> RunAsync(
        DemoSettings settings, Terminal terminal, TimeProvider time, CancellationToken stop)
    {
        try
        {
            await using var demo = new DemoRun(settings, terminal, time);
            try
            {
                return Report(await demo.RunAsync(stop), terminal);
            }
            catch (CommandException e)
            {
                ShowLogs(demo, terminal);

                // Exit code 1, not 3 (unreachable): the demo's own node failed.
                throw CommandException.Failed(e.Code, e.Message);
            }
        }
        finally
        {
            if (!settings.Keep)
            {
                Directory.Delete(settings.Directory, recursive: true);
            }
        }
    }

    private static int Report(DemoReport report, Terminal terminal)
    {
        if (terminal.IsJson)
        {
            terminal.Print(CommandJson.Text(report));
        }
        else
        {
            foreach (var (index, root) in report.Roots.Index())
            {
                terminal.Print($"root of node {index + 1}  {root}");
            }

            terminal.Print(
                $"{(report.Converged ? "converged" : "NOT CONVERGED")}: "
                + $"{Plural.Of(report.Nodes, "node")}, {Plural.Messages(report.Payloads)}, "
                + $"{report.Lost} lost, {Plural.Of(report.Duplicates, "duplicate")}, "
                + $"{report.Seconds:F1} s");
        }

        return report is { Converged: true, Lost: 0, Duplicates: 0 }
            ? ExitCode.Done
            : ExitCode.Failed;
    }

    private static void ShowLogs(DemoRun demo, Terminal terminal)
    {
        foreach (var node in demo.Nodes)
        {
            foreach (var line in node.LastLog)
            {
                terminal.Note($"node {node.Index + 1}: "
                    + line[..Math.Min(line.Length, LogLineShown)]);
            }
        }
    }

    private static string[] ReadLines(string path) => CommandException.Reading(() =>
        new FileInfo(path).Length > InputBytesMax
            ? throw CommandException.Usage(
                $"{path} has more than {InputBytesMax} bytes. Choose a smaller file.")
            : SavedText.Decode(File.ReadAllBytes(path)).Replace("\r\n", "\n") is [_, ..] text
            ? (text.EndsWith('\n') ? text[..^1] : text).Split('\n')
            : throw CommandException.Usage(
                $"{path} is empty. Choose a file with at least one line."));
}
