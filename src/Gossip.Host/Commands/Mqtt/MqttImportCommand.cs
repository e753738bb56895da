using System.CommandLine;
using System.Text;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Host.Contracts;
using Gossip.Host.Import;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt import</c>: writes a configuration from Mosquitto's.</summary>
internal static class MqttImportCommand
{
    public static Command Create(TimeProvider time)
    {
        var file = Argument("FILE", "Mosquitto's configuration file.");
        var output = Option<string?>("--output", "FILE",
                "Write the configuration to a new file instead of printing it.")
            .Check(path => path is "" ? "--output needs the name of a file." : null);
        var root = Option<string?>("--root", "DIRECTORY",
                "The directory that stands for / in the paths of a container.")
            .Check(path => path is null || Directory.Exists(path)
                ? null
                : $"--root needs a directory, but '{path}' is none.");
        var volumes = Option<string[]>("--volume", "HOST:CONTAINER",
                "A path of this machine and its path in the container, as for docker run. Can be "
                + "repeated.")
            .Check(all => all.All(volume => MosquittoPaths.TryParseVolume(volume) is not null)
                ? null
                : "--volume needs two paths, such as ./config:/mosquitto/config.");
        return new Command("import",
            CommandHelp.Of(
                "Writes a node's configuration from that of Mosquitto.",
                "Reads the files that the configuration names, and lists every setting that is not "
                + "carried over. If something would stop working, such as a listener, a file or a "
                + "bridge, that comes first, and the exit code is 1. Relative paths start at the "
                + "current directory, as in Mosquitto.",
                "gossip mqtt import /etc/mosquitto/mosquitto.conf --output node.conf"))
        {
            file, output, root, volumes,
        }.Does((result, terminal, _) =>
        {
            var paths = PathsOf(result.GetValue(root), result.GetValue(volumes) ?? []);
            var machine = new LocalMachine(paths, time);
            return Task.FromResult(
                Run(result.GetValue(file)!, result.GetValue(output), machine, terminal));
        });
    }

    private static MosquittoPaths PathsOf(string? root, string[] volumes)
    {
        var mounts = volumes.Select(volume => MosquittoPaths.TryParseVolume(volume)!.Value);
        return new(Environment.CurrentDirectory)
        {
            Mounts = root is null ? [.. mounts] : [.. mounts, ("/", root)],
        };
    }

    private static int Run(string file, string? output, LocalMachine machine, Terminal terminal)
    {
        var source = MosquittoFiles.Read(file, machine.Paths);
        var imported = ConfigurationMapping.Map(source, machine);
        var text = ImportWriter.Write(imported);
        if (output is not null)
        {
            WriteNewFile(output, text);
        }

        if (terminal.IsJson)
        {
            terminal.Print(CommandJson.Text(
                new ImportShape(imported.IsComplete, output, text, imported.Notes)));
        }
        else
        {
            if (output is null)
            {
                terminal.Print(text.TrimEnd());
            }

            Report(imported, output, terminal);
        }

        return imported.IsComplete ? ExitCode.Done : ExitCode.Failed;
    }

    private static void WriteNewFile(string path, string text)
    {
        if (Path.Exists(path))
        {
            throw CommandException.Failed(
                "file-exists", $"'{path}' already exists. Delete it, or choose another name.");
        }

        using var stream = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
        stream.Write(Encoding.UTF8.GetBytes(text));
    }

    private static void Report(ImportedConfiguration imported, string? output, Terminal terminal)
    {
        foreach (var notes in imported.Notes.GroupBy(note => note.Kind))
        {
            terminal.Note($"{ImportWriter.HeadingOf(notes.Key)}:"
                + string.Concat(notes.Select(note => $"\n  {ImportWriter.Describe(note)}")));
        }

        if (imported.Has(ImportNoteKind.LeftOut))
        {
            terminal.Note(
                "The configuration is incomplete, because a listener is left out. Change those "
                + "lines in a copy of Mosquitto's configuration, and import the copy.");
        }

        if (imported.Has(ImportNoteKind.UnusableFile))
        {
            terminal.Note("The node does not start until it can use the files listed above.");
        }

        if (imported.Has(ImportNoteKind.StopsWorking))
        {
            terminal.Note(
                "Before you switch over, replace what is listed under 'What stops working', or "
                + "make sure that nobody needs it.");
        }

        if (imported.NeedsToken)
        {
            terminal.Note("The node needs a token for its HTTP API. To create one, run: gossip "
                + "token create --name operator --scope read,publish,admin --out operator.token");
        }

        if (!imported.IsComplete && output is not null)
        {
            terminal.Note($"'{output}' is written nevertheless. To import again, delete it.");
        }

        if (imported.IsComplete && output is not null)
        {
            terminal.Note("The configuration is written. To start a node, run: gossip seed"
                + ShellCommand.Option("--config", output));
        }
    }
}
