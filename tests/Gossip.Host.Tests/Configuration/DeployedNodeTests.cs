using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Host.Commands;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Configuration;

/// <summary>Imitates what systemd and Kubernetes do with a node.</summary>
[Slow]
public sealed class DeployedNodeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-deployed-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [ShellFact("[ $(uname) = Linux ]")]
    public async Task A_node_tells_systemd_when_it_is_ready_and_when_it_stops()
    {
        Assert.Contains("\nType=notify\n", SourceTree.Read("deploy/gossip.service"));
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, default);
        systemd.Bind(new UnixDomainSocketEndPoint($"\0{_folder}"));
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "gossip.dll"), "seed", "--data", _folder,
            "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
        ];
        using var node = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            Environment = { ["NOTIFY_SOCKET"] = $"@{_folder}", ["GOSSIP_CLUSTER"] = "false" },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            Assert.Equal("READY=1", await ReceiveAsync());
            var api = await File.ReadAllTextAsync(
                Gossip.Host.Configuration.ApiAddressFile.PathIn(_folder));
            Assert.Equal(0, (await InProcess.RunAsync("status", "--api", api.Trim())).Code);

            using var signal = Process.Start("kill", ["-TERM", $"{node.Id}"]);
            Assert.Equal("STOPPING=1", await ReceiveAsync());
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync();
        }

        async Task<string> ReceiveAsync()
        {
            var buffer = new byte[64];
            var length = await systemd.ReceiveAsync(buffer).WaitAsync(GossipProcess.Deadline);
            return Encoding.ASCII.GetString(buffer, 0, length);
        }
    }

    /// <summary>The kubelet asks at the IP address, and sends no token.</summary>
    [Fact]
    public async Task The_probes_of_the_patch_succeed_with_tokens_and_TLS()
    {
        var (certificate, key) = ApiRig.Certificate(_folder);
        await using var rig = await ApiRig.StartAsync(new()
        {
            Tokens = ApiRig.Tokens(_folder).Path,
            Certificate = certificate,
            CertificateKey = key,
        });
        var probes = SourceTree.Read("deploy/kubernetes-api.yaml").Split("httpGet: { path: ")[1..];

        Assert.Equal(2, probes.Length);
        foreach (var probe in probes.Select(text => text.Split('\n')[0]))
        {
            Assert.Contains("scheme: HTTPS", probe);
            using var response = await rig.Client().GetAsync(probe.Split(',')[0]);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    /// <summary>The unit stops restarting only for exit code 2.</summary>
    [Theory]
    [InlineData("check", "akka.loglevel = WARN", "akka.loglevel must be one of")]
    [InlineData("seed", "akka.actor.creation-timeout = soon", "soon")]
    [InlineData("seed", "akka.scheduler.implementation = Nothing", "Nothing")]
    public async Task A_wrong_setting_of_Akka_is_a_usage_error(
        string command, string setting, string expected)
    {
        var file = Path.Combine(_folder, "node.conf");
        await File.WriteAllTextAsync(file, setting);
        var (code, _, error) = await InProcess.RunAsync(command == "check"
            ? [command, file]
            : [command, "--config", file, "--data", Path.Combine(_folder, "data"),
                "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0"]);

        Assert.Equal(2, code);
        Assert.Contains(expected, error);
    }

    [Fact]
    public async Task A_library_that_cannot_be_loaded_is_reported_in_one_line()
    {
        using var error = new StringWriter();
        var missing = new DllNotFoundException("Unable to load 'e_sqlite3'. In order to\nhelp");
        var command = new RootCommand { CommandRun.Json }
            .Does((_, _, _) => throw new TypeInitializationException("Connection", missing));

        var code = await command.Parse("").InvokeAsync(
            new Invocation(isJson => new(TextWriter.Null, error, isJson)));

        Assert.Equal(1, code);
        Assert.Matches(@"^[^\n]*'e_sqlite3'[^\n]*noexec[^\n]*\n$", $"{error}");
    }
}
