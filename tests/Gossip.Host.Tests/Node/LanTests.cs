using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>
/// Do two processes on one LAN find each other without an address? The LAN is a pair of virtual
/// interfaces in a network namespace of its own: no packet leaves the test.
/// </summary>
[Row("C3")]
public sealed class LanTests : IDisposable
{
    private const string Lan = """
        ip link set lo up &&
        ip link add lan0 type veth peer name lan1 &&
        ip address add 10.9.0.1/24 dev lan0 &&
        ip link set lan0 up &&
        ip link set lan1 up
        """;

    private const string Nodes = Lan + """
         || exit 1
        dotnet "$1" seed --config "$2" --memory --api 127.0.0.1:7780 >&2 &
        one=$!
        dotnet "$1" member --config "$2" --memory --api 127.0.0.1:7781 >&2 &
        two=$!
        for i in $(seq 60); do
            peers=$(dotnet "$1" peers --json --api http://127.0.0.1:7781 2>&1)
            case $peers in *'"connected"'*) break ;; esac
            sleep 0.5
        done
        echo "$peers"
        kill $one $two
        wait
        """;

    private readonly string _config = Path.GetTempFileName();

    public void Dispose() => File.Delete(_config);

    [ShellFact($"unshare -rn sh -c '{Lan}'")]
    public async Task Two_nodes_on_a_LAN_find_each_other_without_an_address()
    {
        File.WriteAllText(_config, """
            gossip { network = lan-test, listen = "0.0.0.0:0", bootstrap = [], cluster = false }
            """);
        var (_, output, errors) = await RunAsync(
            Nodes, Path.Combine(AppContext.BaseDirectory, "gossip.dll"), _config);
        Assert.True(output.Contains("\"connected\"", StringComparison.Ordinal), output + errors);
        Assert.Contains("\"10.9.0.1:", output, StringComparison.Ordinal);
    }

    /// <summary>Runs a script for the shell in a network namespace of its own.</summary>
    private static async Task<(int Code, string Output, string Errors)> RunAsync(
        string script, params string[] arguments)
    {
        using var shell = Process.Start(new ProcessStartInfo(
            "unshare", ["-rn", "sh", "-c", script, "sh", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (output, errors) = (
            shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());
        await shell.WaitForExitAsync().WaitAsync(GossipProcess.Deadline);
        return (shell.ExitCode, await output, await errors);
    }
}
