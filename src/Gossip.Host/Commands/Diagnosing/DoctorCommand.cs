using System.CommandLine;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Api;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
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
    private const string ApplicationAdvice =
        "To check a node in an application, pass the URL of its MapGossip endpoint: gossip doctor "
        + "--api http://localhost:5000/gossip";

    public static Command Create(TimeProvider time)
    {
        var role = RoleOption.Create();
        var flags = new NodeFlags(NodeRole.Seed);
        var client = new ClientOptions();
        var command = new Command("doctor",
            CommandHelp.Of(
                "Checks a node's configuration and environment.",
                "Checks the settings, disk, clock, ports, peers and checkpoints, and who can "
                + "connect. It greets each bootstrap peer, to compare the network name and the "
                + "member secret. For a node in an application, pass the URL of its API. For a "
                + "node of this command, which need not be running, pass the node's own options.",
                "gossip doctor --api http://localhost:5000/gossip"))
        {
            role,
        };
        flags.AddTo(command);
        client.AddCredentialsTo(command);
        flags.Api.HelpName = "URL|HOST:PORT";
        flags.Api.Description =
            "The URL of a running node's API, which then checks itself, or the address on which "
            + $"the node would serve it. Default: {EnvironmentNames.Api} if that has a path and no "
            + $"settings are given, or else {NodeRole.Seed.Api}";
        return command.Does(async (result, terminal, stop) =>
        {
            var findings = await ExamineAsync();
            Print(findings, terminal);
            return findings.Any(finding => finding.Level == FindingLevel.Failure)
                ? ExitCode.Failed
                : ExitCode.Done;

            NodeClient Connect(string address) => client.Connect(result, terminal, address);

            async Task<Finding[]> ExamineAsync()
            {
                if (FindUrl(flags, role, result) is { } url)
                {
                    using var node = Connect(url);
                    return await RunningNode.ExamineAsync(node, stop);
                }

                var chosen = RoleOption.Read(result, role);
                var configuration =
                    await flags.Read(chosen, result).WithStartRefusalsAsync(time, stop);
                var all = await ExamineSettingsAsync(configuration, Connect, time, stop);
                if (!terminal.IsJson && !all.Any(finding => finding.Check == NodeCheck.Name))
                {
                    terminal.Note(
                        $"these checks are for a node that gossip {chosen.Name} would start, and "
                        + $"ignore appsettings.json. {ApplicationAdvice}");
                }

                return all;
            }
        });
    }

    /// <summary>Returns null if the command is to check settings instead of asking a node.
    /// </summary>
    private static string? FindUrl(NodeFlags flags, Option role, ParseResult result)
    {
        var hasSettings =
            flags.HasSettingsBesidesApi(result) || result.GetResult(role) is { Implicit: false };
        var url = result.GetValue(flags.Api)
            ?? (hasSettings || flags.FileOf(result) is not null ? null : FindApplicationUrl());
        if (url is null || !url.Contains('/', StringComparison.Ordinal))
        {
            return null;
        }

        return hasSettings || url.Contains(',', StringComparison.Ordinal)
            ? throw CommandException.Usage(
                "A running node checks its own settings, so pass one URL with --api, and no "
                + "options of the node.")
            : url;
    }

    /// <summary>Only the API of an application has a path.</summary>
    private static string? FindApplicationUrl() =>
        EnvironmentNames.Read(EnvironmentNames.Api) is { } urls
        && ClientOptions.Split(urls) is [var url]
        && Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.AbsolutePath != "/"
            ? url
            : null;

    private static async Task<Finding[]> ExamineSettingsAsync(
        ConfigurationResult configuration, Func<string, NodeClient> connect, TimeProvider time,
        CancellationToken stop)
    {
        if (configuration.Errors.Count > 0)
        {
            return [.. configuration.Errors.Select(error => new Finding(
                "configuration", FindingLevel.Failure, $"{error.Location}: {error.Message}"))];
        }

        var settings = configuration.Settings;
        var options = settings.Options;
        var running = await RunningNode.TryExamineAsync(options.DataDirectory, connect, stop);
        var application = running is null ? DescribeApplication(options.DataDirectory) : null;

        // Peers would blame the application's node for a greeting that lacks its credentials.
        var mayGreet = application is null || options.HasMemberSecret
            || BootstrapCheck.IsAdmittedByKey(options);
        return
        [
            .. configuration.Notes.Select(note =>
                new Finding("configuration", FindingLevel.Warning, note))
                .DefaultIfEmpty(new("configuration", FindingLevel.Ok,
                    "The configuration is valid.")),
            .. SetupChecks.Run(options, time),
            .. MqttCheck.Run(settings, time),
            .. running ?? application ?? NetworkCheck.OwnPorts(settings),
            .. mayGreet ? await NetworkCheck.BootstrapAsync(settings, time, stop) : [],
        ];
    }

    /// <summary>A node in an application locks its directory, but leaves no address there.
    /// </summary>
    private static Finding[]? DescribeApplication(string? directory) =>
        directory is not null && DataDirectory.IsInUse(directory)
            ? [new(NodeCheck.Name, FindingLevel.Warning,
                $"A node is running on {directory}, but its API and its settings are unknown, so "
                + $"these checks are incomplete. {ApplicationAdvice}")]
            : null;

    private static void Print(Finding[] findings, Terminal terminal)
    {
        if (terminal.IsJson)
        {
            terminal.Print(ApiJson.Text(new FindingsShape(findings)));
            return;
        }

        foreach (var (check, level, text) in findings)
        {
            terminal.Print($"{ApiJson.NameOf(level),-8} {check,-14} {text}");
        }
    }
}
