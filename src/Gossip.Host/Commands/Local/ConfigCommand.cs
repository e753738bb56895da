using System.CommandLine;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip check</c> and <c>gossip config</c>: validate and show a node's configuration.
/// </summary>
internal static class ConfigCommand
{
    /// <summary><c>gossip check FILE</c>: exit 0 when a node would accept the file.</summary>
    public static Command CreateCheck(TimeProvider time)
    {
        var file = new Argument<FileInfo>("FILE") { Description = "The configuration file." };
        var role = RoleOption.Create();
        return new Command("check",
            CommandHelp.Of(
                "Validates a configuration file.",
                "Reports all errors at once, and prints the settings that a node would start with "
                + "on this machine.",
                "gossip check node.conf"))
        {
            file, role,
        }.Does(async (result, terminal, stop) => Report(
            await SecretFile.Check(ConfigurationLayers.Read(
                    RoleOption.Read(result, role), $"{result.GetValue(file)}",
                    ConfigurationLayers.Environment, []).WithAclErrors())
                .WithStartRefusalsAsync(time, stop),
            $"{result.GetValue(file)}", true, terminal));
    }

    public static Command Create() => new("config", CommandHelp.Of(
        "Shows settings and their defaults.",
        "gossip config show --config node.conf"))
    {
        CreateShow(),
        new Command("reference", CommandHelp.Of(
            "Prints every setting with its default, range and purpose.",
            "gossip config reference"))
            .Does((_, terminal, _) =>
            {
                terminal.Print(ConfigurationLayers.Reference.TrimEnd());
                return Task.FromResult(ExitCode.Done);
            }),
    };

    private static Command CreateShow()
    {
        var role = RoleOption.Create();
        var origin = Flag("--origin", "Show where each value comes from.");
        var flags = new NodeFlags(NodeRole.Seed);
        var command = new Command("show",
            CommandHelp.Of(
                "Prints the settings that a node would start with.",
                "The output is a valid configuration file.",
                "gossip config show --config node.conf --origin"))
        {
            role, origin,
        };
        flags.AddTo(command);
        return command.Does((result, terminal, _) => Task.FromResult(Report(
            flags.Read(RoleOption.Read(result, role), result),
            null, result.GetValue(origin), terminal)));
    }

    private static int Report(
        ConfigurationResult result, string? file, bool hasOrigins, Terminal terminal)
    {
        if (terminal.IsJson)
        {
            terminal.Print(CommandJson.Text(Shape(result, file)));
            return result.Errors.Count == 0 ? ExitCode.Done : ExitCode.Usage;
        }

        foreach (var note in result.Notes.Concat(result.Missing))
        {
            terminal.Note(note);
        }

        var settings = result.Checked().Settings;
        string[] lines = [.. Schema.Keys.Select(key => $"{key.Path} = {key.Show(settings)}")];

        // One long list must not push all comments out of the window.
        var width = lines.Select(line => line.Length).Where(length => length <= 100).Max();
        foreach (var (key, line) in Schema.Keys.Zip(lines))
        {
            terminal.Print(hasOrigins
                ? $"{line.PadRight(width)}  # {result.Origins[key.Path].Origin}"
                : line);
        }

        return ExitCode.Done;
    }

    private static ConfigShape Shape(ConfigurationResult configured, string? file)
    {
        var isValid = configured.Errors.Count == 0;
        return new(
            file,
            isValid,
            [
                .. Schema.Keys.Where(_ => isValid).Select(key => new SettingShape(
                    key.Path, key.Show(configured.Settings),
                    configured.Origins[key.Path].Origin, key.Expected)),
            ],
            [
                .. configured.Errors.Select(error => new MistakeShape(
                    error.Location.Source.Name,
                    error.Location.Source.HasLines ? error.Location.Line : null,
                    error.Location.Source.HasLines ? error.Location.Column : null,
                    error.Message)),
            ],
            [.. configured.Notes, .. configured.Missing]);
    }
}
