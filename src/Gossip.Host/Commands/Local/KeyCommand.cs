using System.CommandLine;
using Gossip.Actors.Keys;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Storage.Keys;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip key</c>: shows, makes, rotates and encrypts the key of a node.</summary>
internal static class KeyCommand
{
    private const string FileOption = "--passphrase-file";

    public static Command Create() => new Command("key",
        CommandHelp.Of(
            "Shows or manages a node key.",
            "Without a subcommand, prints the DID of a data directory's key, and exits with 1 if "
            + "it has none.",
            "gossip key --data DIR"))
    {
        new Command("new",
            CommandHelp.Of(
                "Creates a node key if there is none, and prints its DID.",
                "The key is encrypted if you give a passphrase.",
                "gossip key new --data DIR")).Prints(NodeKey.FindOrCreate),
        Rotate(),
        Encrypt(),
        new Command("decrypt", CommandHelp.Of(
            "Removes the passphrase from a node key.",
            "gossip key decrypt --data DIR --passphrase-file FILE"))
            .Prints((directory, passphrase) => Rewrite(directory, Needed(passphrase), null)),
    }.Prints((directory, passphrase) =>
        NodeKey.Find(directory, passphrase) ?? throw Missing(directory));

    private static Command Encrypt()
    {
        var next = Option<string?>("--new-passphrase-file", "FILE",
            $"Changes the passphrase of an encrypted key to the one in this file. {FileOption} "
            + "then names the current one.");
        return new Command("encrypt",
            CommandHelp.Of(
                "Encrypts a node key with a passphrase.",
                "A running node is not affected. From its next start, it needs the passphrase "
                + "(key-passphrase-file).",
                "gossip key encrypt --data DIR --passphrase-file FILE"))
        {
            next,
        }.Prints((result, directory, passphrase) => result.GetValue(next) is { } file
            ? Rewrite(directory, Needed(passphrase), NodeKey.Passphrase(file))
            : Rewrite(directory, null, Needed(passphrase)));
    }

    private static Command Rotate() => new Command("rotate",
        CommandHelp.Of(
            "Replaces the key of a running node.",
            "Each of the node's logs ends with an entry that names the new key and is signed by "
            + "both keys, so that rights and trust pass to the new key. The old key is kept beside "
            + "it. Restart the node afterwards. An interrupted rotation is completed by running "
            + "the command again, or by the next start.",
            "gossip key rotate --data DIR"))
        .Asks<RotationShape>(_ => new(HttpMethod.Post, "/key/rotate"), (rotation, call) =>
        {
            call.Terminal.Print($"old      {rotation.Old}");
            call.Terminal.Print($"new      {rotation.New}");
            foreach (var topic in rotation.Topics)
            {
                call.Terminal.Print($"topic    {topic.Topic}: {(topic.Ends.Length == 0
                    ? "this node had no rights to transfer"
                    : string.Join(", ", topic.Ends))}");
            }

            call.Terminal.Print(
                "restart  the node cannot publish until you restart it with its new identity");
            if (rotation.Peers == 0)
            {
                call.Terminal.Note(
                    "No peer was connected. Other nodes keep accepting the old node key until a "
                    + "peer receives the rotation.");
            }
        });

    /// <summary>Runs an action on the key of a data directory, and prints the key's DID.</summary>
    private static Command Prints(
        this Command command, Func<string, Passphrase?, OpenedKey> action) =>
        command.Prints((_, directory, passphrase) => action(directory, passphrase));

    private static Command Prints(
        this Command command, Func<ParseResult, string, Passphrase?, OpenedKey> action)
    {
        var data = Option(
            "--data", "DIR", "The data directory.", NodeRole.Member.Options.DataDirectory!);
        var file = Option<string?>(FileOption, "FILE",
            "A file with the passphrase in its first line, readable only by you (0600). "
            + $"Alternatively, set {EnvironmentNames.Passphrase}.");
        command.Options.Add(data);
        command.Options.Add(file);
        return command.Does((result, terminal, _) =>
        {
            var (did, warning) = action(
                result, result.GetValue(data)!, NodeKey.Passphrase(result.GetValue(file)));
            if (warning is not null)
            {
                terminal.Warn(warning);
            }

            terminal.Print(terminal.IsJson ? $"{{\"did\":\"{did}\"}}" : $"{did}");
            return Task.FromResult(ExitCode.Done);
        });
    }

    /// <summary>Replaces the key file as a whole, or not at all.</summary>
    private static OpenedKey Rewrite(string directory, Passphrase? from, Passphrase? to) =>
        File.Exists(Path.Combine(directory, KeyFile.Name))
            ? NodeKey.Rewrite(directory, from, to)
            : throw Missing(directory);

    private static Passphrase Needed(Passphrase? passphrase) => passphrase
        ?? throw CommandException.Usage(
            $"A passphrase is required. Pass a file that contains it with {FileOption} FILE, or "
            + $"set {EnvironmentNames.Passphrase}.");

    private static CommandException Missing(string directory) => CommandException.Failed(
        "key-missing",
        $"There is no node key in {directory}. A node with a shared database keeps its key there, "
        + "and gossip status shows its DID. For any other node, create one with: gossip key new"
        + ShellCommand.Option("--data", directory));
}
