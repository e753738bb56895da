using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Commands for whoever looks after a node: top, doctor, bugreport, completions.</summary>
[Slow]
public sealed class SupportCommandTests
{
    [Fact]
    public async Task Top_without_a_terminal_prints_peers_and_topics_once()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var body = new StringContent("hello");
        using var published = await rig.Client().PostAsync("/topics/news/entries", body);

        var (code, output, _) = await GossipProcess.RunAsync("top", "--api", rig.Server.Address);
        Assert.Equal(ExitCode.Done, code);
        Assert.Contains("\nready\n", output, StringComparison.Ordinal);
        Assert.Matches(@"\nTOPIC +ENTRIES/S +ENTRIES .*\nnews +0 +1 ", output);
        Assert.DoesNotContain('\u001b', output);
    }

    [Fact]
    public async Task A_bug_report_names_no_topic_identity_or_machine()
    {
        await using var rig = await ApiRig.StartAsync(new());
        using var body = new StringContent("a secret");
        using var published = await rig.Client().PostAsync("/topics/news/entries", body);
        var owned = await rig.Node.Policies.CreateAsync("x/salaries", new());
        await rig.Node.OpenLatestAsync(owned.Name.Value);
        var job = rig.Node.Jobs.Start(
            new("work", "It fails", _ => throw new IOException("secret")));
        await Gossip.Tests.Nodes.Cluster.UntilAsync(
            () => Task.FromResult(job.Problem is not null), () => "the job has not failed");
        rig.Node.AddProblemSource(() =>
        [
            new("of-a-package", "Row 7 has a secret.", "Ask Smith.") { Subject = "Smith" },
            new("topic-awaited", "It lacks 'plans@hub'.", "") { Topic = "plans@hub" },
        ]);

        var file = Path.GetTempFileName();
        var (code, _, error) = await GossipProcess.RunAsync(
            "bugreport", "--out", file, "--api", rig.Server.Address);
        Assert.True(code == ExitCode.Done, error);
        var text = await File.ReadAllTextAsync(file);
        File.Delete(file);
        var topic = JsonNode.Parse(text)!["/topics"]!["topics"]![0]!;
        Assert.Equal(("topic-1", 1), ((string)topic["name"]!, (int)topic["entries"]!));
        Assert.Contains("of-a-package", text, StringComparison.Ordinal);
        string[] hidden = ["news", "secret", "salaries", "Smith", "plans", "did:key:", "did%3A"];
        Assert.All(hidden, word => Assert.DoesNotContain(word, text, StringComparison.Ordinal));
    }

    [Fact]
    public void The_same_thing_gets_the_same_name_everywhere()
    {
        var redaction = new Redaction([("topic", "plans"), ("topic", "plans-2")]);
        Assert.Equal(
            "topic-2 at host-1:7700, host-2 and host-1; topic-1 explanations 127.0.0.1:1 node-1",
            redaction.Apply("plans-2 at 10.1.2.3:7700, fe80::1:2:3 and 10.1.2.3; "
                + "plans explanations 127.0.0.1:1 did:key:zDna1"));
    }

    [Fact]
    public async Task The_doctor_names_what_keeps_a_node_from_starting()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var (code, output, _) = await GossipProcess.RunAsync(
            "doctor", "--json", "--data", "/proc/nowhere", "--listen", $"{other.LocalEndpoint}",
            "--api", "127.0.0.1:0", "--bootstrap", $"{other.LocalEndpoint}");
        Assert.Equal(ExitCode.Failed, code);
        var levels = JsonNode.Parse(output)!["findings"]!.AsArray()
            .ToLookup(finding => $"{finding!["check"]}", finding => $"{finding!["level"]}");
        Assert.Equal(["ok"], levels["configuration"]);
        Assert.Equal(["failure"], levels["storage"]);
        Assert.Equal(["failure"], levels["listen"]);
        Assert.Equal(["ok"], levels["api"]);
        Assert.Equal(["warning"], levels["bootstrap"]); // It accepts, but is not a node.
    }

    [Fact]
    public async Task Bash_completes_commands()
    {
        var gossip = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "gossip.dll")}'";
        using var bash = Process.Start(new ProcessStartInfo("bash")
        {
            ArgumentList =
            {
                "-c",
                $$"""
                gossip() { {{gossip}} "$@"; }
                eval "$(gossip completions bash)"
                COMP_LINE="gossip sync --me" COMP_POINT=16
                COMP_WORDS=(gossip sync --me) COMP_CWORD=2
                _gossip
                echo "${COMPREPLY[@]}"
                """,
            },
            RedirectStandardOutput = true,
        })!;
        Assert.Equal("--method\n", await bash.StandardOutput.ReadToEndAsync());
    }
}
