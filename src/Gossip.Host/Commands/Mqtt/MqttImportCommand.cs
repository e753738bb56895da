using System.CommandLine;
using System.Text;
using Gossip.Actors.Diagnostics;
using Gossip.Host.Contracts;
using Gossip.Host.Import;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip mqtt import</c>: writes a configuration from Mosquitto's.</summary>
internal static class MqttImportCommand
{
    public static Command Create()
    {
        var file = Argument("FILE", "Mosquitto's configuration file.");
        var output = Option<string?>("--output", "FILE",
                "Write the configuration to a new file instead of printing it.")
            .Check(path => path is "" ? "--output needs the name of a file." : null);
        return new Command("import",
            CommandHelp.Of(
                "Writes a node's configuration from that of Mosquitto.",
                "Lists every setting that is not carried over, including limits on protocol "
                + "features such as max_qos. A listener is left out if the node cannot serve it, "
                + "or lacks a setting that decides who may connect or which names they may use. "
                + "The exit code is then 1, as it is if the node cannot use a file. Relative "
                + "paths start at the current directory, as in Mosquitto.",
                "gossip mqtt import /etc/mosquitto/mosquitto.conf --output node.conf"))
        {
            file, output,
        }.Does((result, terminal, _) =>
            Task.FromResult(Run(result.GetValue(file)!, result.GetValue(output), terminal)));
    }

    private static int Run(string file, string? output, Terminal terminal)
    {
        var machine = new LocalMachine();
        var source = MosquittoFiles.Read(file, machine.WorkingDirectory);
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
        // The most important notes come last, where a terminal leaves them visible.
        foreach (var notes in imported.Notes.GroupBy(note => note.Kind)
            .OrderBy(notes => notes.Key is ImportNoteKind.LeftOut or ImportNoteKind.UnusableFile))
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
            terminal.Note("The node does not start until it can use these files.");
        }

        if (imported.NeedsToken)
        {
            terminal.Note("The node needs a token for its HTTP API. To create one, run: gossip "
                + "token create --name operator --scope read,publish,admin --out operator.token");
        }

        if (imported.IsComplete && output is not null)
        {
            terminal.Note("The configuration is written. To start a node, run: gossip seed"
                + ShellCommand.Option("--config", output));
        }
    }
}
