using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>
/// Do two processes on one LAN find each other without an address? The LAN is a pair of virtual
/// interfaces in a network namespace of its own: no packet leaves the test.
/// </summary>
[Row("C3")]
[Slow]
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

    /// <summary>The node has two links to a host that runs lan_neighbour.py.</summary>
    private const string TwoLinks = """
        set -e
        ip link set lo up
        unshare -n sleep 600 &
        host=$!
        trap 'kill $host $node 2> /dev/null; wait' EXIT
        while [ "$(readlink /proc/$host/ns/net)" = "$(readlink /proc/$$/ns/net)" ]; do
            sleep 0.05
        done
        for n in 1 2; do
            ip link add node$n type veth peer name host$n netns $host
            ip address add 10.9.$n.1/24 dev node$n
            ip link set node$n up
            nsenter -t $host -n ip address add 10.9.$n.2/24 dev host$n
            nsenter -t $host -n ip link set host$n up
        done
        dotnet "$1" seed --config "$2" --memory --api 127.0.0.1:7780 >&2 &
        node=$!
        nsenter -t $host -n python3 "$3" $node
        echo finished
        """;

    private const string Config = """
        gossip { network = lan-test, listen = "0.0.0.0:0", bootstrap = [], cluster = false }
        gossip.member-secret = "c2VjcmV0IG9mIHRoZSB0ZXN0"
        """;

    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "gossip.dll");

    private readonly string _config = Path.GetTempFileName();

    public void Dispose() => File.Delete(_config);

    [ShellFact($"unshare -rn sh -c '{Lan}'")]
    public async Task Two_nodes_on_a_LAN_find_each_other_without_an_address()
    {
        File.WriteAllText(_config, Config);
        var (_, output, errors) = await RunAsync(Nodes, Program, _config);
        Assert.True(output.Contains("\"connected\"", StringComparison.Ordinal), output + errors);
        Assert.Contains("\"10.9.0.1:", output, StringComparison.Ordinal);
    }

    [ShellFact($"python3 -V; nsenter -V; unshare -rn sh -c '{Lan}'")]
    public async Task A_node_answers_on_the_right_link_and_obeys_only_multicast_responses()
    {
        File.WriteAllText(_config, Config);
        var neighbour = Path.Combine(
            SourceTree.Root, "tests", "Gossip.Host.Tests", "Node", "lan_neighbour.py");
        var (_, output, errors) = await RunAsync(TwoLinks, Program, _config, neighbour);
        Assert.True(output.Contains("finished", StringComparison.Ordinal), output + errors);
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
