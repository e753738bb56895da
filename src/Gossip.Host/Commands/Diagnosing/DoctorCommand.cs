using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Doctor;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip doctor</c>: checks configuration, disk, clock, ports and peers of a node, whether it
/// runs or not. Exit 1 when it cannot work like this.
/// </summary>
internal static class DoctorCommand
{
    public static Command Create(TimeProvider time)
    {
        var role = RoleOption.Create();
        var flags = new NodeFlags(NodeRole.Seed);
        var command = new Command("doctor",
            CommandHelp.Of(
                "Checks a node's configuration and environment.",
                "Checks the settings, disk, clock, ports, peers and checkpoints, and who can "
                + "connect. It greets each bootstrap peer, to compare the network name and the "
                + "member secret. Pass the same options as to the node.",
                "gossip doctor --config node.conf"))
        {
            role,
        };
        flags.AddTo(command);
        return command.Does(async (result, terminal, stop) =>
        {
            var configuration = flags.Read(RoleOption.Read(result, role), result);
            Finding[] findings = [.. await ExamineAsync(configuration, time, stop)];
            Print(findings, terminal);
            return findings.Any(finding => finding.Level == FindingLevel.Failure)
                ? ExitCode.Failed
                : ExitCode.Done;
        });
    }

    private static async Task<IEnumerable<Finding>> ExamineAsync(
        ConfigurationResult configuration, TimeProvider time, CancellationToken stop)
    {
        if (configuration.Errors.Count > 0)
        {
            return configuration.Errors.Select(error => new Finding(
                "configuration", FindingLevel.Failure, $"{error.Location}: {error.Message}"));
        }

        var settings = configuration.Settings;
        var node = await NodeCheck.RunAsync(settings.Options.DataDirectory, stop);
        return
        [
            .. configuration.Notes.Select(note =>
                new Finding("configuration", FindingLevel.Warning, note))
                .DefaultIfEmpty(new("configuration", FindingLevel.Ok,
                    "The configuration is valid.")),
            .. MembershipCheck.Run(settings.Options),
            .. FleetCheck.Run(settings.Options),
            .. MqttCheck.Run(settings, time),
            .. StorageCheck.Run(settings.Options.DataDirectory),
            .. ClockCheck.Run(time),
            .. await RunningPeersCheck.RunAsync(settings.Options.DataDirectory, stop),
            .. node is null ? NetworkCheck.OwnPorts(settings) : [node],
            .. await CheckpointCheck.RunAsync(settings.Options.DataDirectory, stop),
            .. await RetentionCheck.RunAsync(settings.Options.DataDirectory, stop),
            .. await NetworkCheck.BootstrapAsync(settings, time, stop),
        ];
    }

    private static void Print(Finding[] findings, Terminal terminal)
    {
        if (terminal.IsJson)
        {
            terminal.Print(CommandJson.Text(new FindingsShape(findings)));
            return;
        }

        foreach (var (check, level, text) in findings)
        {
            terminal.Print($"{ApiJson.NameOf(level),-8} {check,-14} {text}");
        }
    }
}
