using System.Diagnostics;
using Gossip.Actors.Keys;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Commands;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Commands that messages suggest can be pasted into a shell.</summary>
[Slow]
public sealed class SuggestedCommandTests
{
    [ShellFact("true")]
    public async Task A_shell_and_the_parser_read_back_every_value()
    {
        string[] values =
        [
            "plain", "a b;echo x", "it's -- so", "$(echo x)`echo y`", "~", "*", "#1", "a\\", "é",
            "--json", "--json=1", "-h", "/h", "@a", "[::1]:7700",
        ];
        foreach (var value in values)
        {
            var line = ShellCommand.AddOptions(
                ShellCommand.Format(
                    "tail", [value], ShellCommand.Option("--name", value)),
                ShellCommand.Option("--ca", value));
            using var shell = Process.Start(
                new ProcessStartInfo("sh", ["-c", $"printf '%s\\n' {line}"])
                {
                    RedirectStandardOutput = true,
                })!;
            var words = (await shell.StandardOutput.ReadToEndAsync()).Split('\n')[..^1];

            var parsed = CommandLineParser.Parse(words).Result;

            Assert.Empty(parsed.Errors);
            Assert.Equal(
                (value, value, value),
                (parsed.GetValue<string>("TOPIC"), parsed.GetValue<string>("--name"),
                    parsed.GetValue<string>("--ca")));
        }
    }

    [Fact]
    public async Task Commands_and_the_dashboard_quote_names_and_paths()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var data = Directory.CreateTempSubdirectory("gossip my data ");
        Host.Configuration.ApiAddressFile.Write(data.FullName, rig.Server.Address);
        var (_, _, subscription) = await InProcess.RunAsync(
            "subscription", "remove", "news", "a b;echo x", "--data", data.FullName);
        var (_, _, topic) = await InProcess.RunAsync(
            "topics", "show", "--data", data.FullName, "--", "--json");
        data.Delete(recursive: true);
        var owned = await rig.Node.Policies.CreateAsync("-x", new(), default);

        Assert.EndsWith(
            $"gossip tail news --name 'a b;echo x' --data '{data.FullName}'\n", subscription,
            StringComparison.Ordinal);
        Assert.EndsWith("gossip topics join -- --json\n", topic, StringComparison.Ordinal);
        Assert.Equal(
            [$"gossip topics join -- {owned}", "gossip topics join news"],
            (await rig.Node.TopicsAsync(default)).Select(t => CarriedTopicShape.Of(t).JoinCommand));
    }

    [Fact]
    public async Task Diagnose_names_the_node_in_commands_for_the_node_that_was_asked()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var owned = await rig.Node.Policies.CreateAsync("--json", new(), default);
        var receipt = await rig.Node.PublishAsync(owned.Name, "x"u8.ToArray(), default);
        using var other = P256Signer.Generate();

        var (_, output, _) = await InProcess.RunAsync(
            "diagnose", "--entry", $"{receipt.Entry}", "--to", $"{other.Self}",
            "--api", rig.Server.Address);

        Assert.Contains(
            $"gossip peers --api {rig.Server.Address}\n", output, StringComparison.Ordinal);
        Assert.Contains(
            $"gossip topics invite --api {rig.Server.Address} -- {owned.Name} {other.Self}\n",
            output, StringComparison.Ordinal);
    }
}
