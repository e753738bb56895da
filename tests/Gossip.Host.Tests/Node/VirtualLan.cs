using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Node;

/// <summary>
/// Hosts in network namespaces of their own, on one bridge that leads nowhere else. Each namespace
/// and each node ends with its standard input, so nothing outlives the test.
/// </summary>
internal sealed class VirtualLan : IDisposable
{
    /// <summary>Fails where this user cannot build the network.</summary>
    public const string Probe = """
        curl -V; nsenter -V; ss -V; openssl version
        unshare -rnm sh -ec 'ip link add lan up type bridge
            ip link add one type veth peer name two; mount --bind /dev/null /etc/hosts'
        """;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");
    private readonly ConcurrentBag<Process> _processes = [];
    private Process? _bridge;

    public string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>Creates the hosts, and the name <c>gossip</c> for the addresses of all.</summary>
    public async Task<LanHost[]> AddHostsAsync(int count)
    {
        var addresses = Enumerable.Range(1, count).Select(n => $"10.9.0.{n}").ToList();
        await File.WriteAllLinesAsync(PathOf("hosts"), addresses.Select(own => $"{own} gossip"));
        _bridge = await HoldAsync(["unshare", "-rn"], "ip link add lan up type bridge");
        var hosts = new List<LanHost>();
        foreach (var address in addresses)
        {
            var holder = await HoldAsync([.. Enter(_bridge), "unshare", "-nm"], $"""
                mount --bind hosts /etc/hosts
                ip link set lo up
                ip link add eth0 type veth peer name port{hosts.Count} netns {_bridge.Id}
                nsenter -t {_bridge.Id} -n ip link set port{hosts.Count} up master lan
                ip address add {address}/24 dev eth0
                ip link set eth0 up
                """);
            var home = Directory.CreateDirectory(PathOf(address)).FullName;
            hosts.Add(new(script => Start([.. Enter(holder), "-m"], $"cd '{home}'\n{script}")));
        }

        return [.. hosts];
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        _directory.Delete(recursive: true);
    }

    private static string[] Enter(Process holder) =>
        ["nsenter", "-t", $"{holder.Id}", "--preserve-credentials", "-U", "-n"];

    private async Task<Process> HoldAsync(string[] prefix, string setup)
    {
        var holder = Start(prefix, $"{setup}\necho ready\nexec cat");
        return await holder.StandardOutput.ReadLineAsync() == "ready"
            ? holder
            : throw new InvalidOperationException(await holder.StandardError.ReadToEndAsync());
    }

    private Process Start(string[] prefix, string script)
    {
        var process = Process.Start(
            new ProcessStartInfo(prefix[0], [.. prefix[1..], "sh", "-ec", script])
            {
                WorkingDirectory = _directory.FullName,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        _processes.Add(process);
        return process;
    }
}

/// <summary>A host of a <see cref="VirtualLan"/>, which runs one node.</summary>
/// <param name="start">Starts a script in the host's namespace and directory.</param>
internal sealed class LanHost(Func<string, Process> start)
{
    /// <summary>Only the limits that a busy machine could reach differ from the defaults.</summary>
    private const string Patience =
        "export GOSSIP_TIMES_HANDSHAKE_TIMEOUT=1m GOSSIP_TIMES_IDLE_TIMEOUT=1m";

    private static readonly string Gossip =
        $"gossip() {{ dotnet '{Path.Combine(AppContext.BaseDirectory, "gossip.dll")}' \"$@\"; }}";

    private readonly ConcurrentQueue<string> _log = [];

    public string Log => string.Join('\n', _log);

    /// <summary>Runs a script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var shell = start($"{Gossip}\n{script}");
        var (output, error) =
            (shell.StandardOutput.ReadToEndAsync(), shell.StandardError.ReadToEndAsync());
        await shell.WaitForExitAsync().WaitAsync(GossipProcess.Deadline);
        Assert.True(shell.ExitCode == 0, $"{script}: {await error}\n{Log}");
        return (await output).Trim();
    }

    /// <summary>Starts a node with a script that ends with its command, and returns its DID.
    /// </summary>
    public async Task<string> StartAsync(string script)
    {
        var node = start($"{Gossip}\n{Patience}\n{script} --json --until-input-ends");
        node.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        node.BeginErrorReadLine();
        var ready = await node.StandardOutput.ReadLineAsync().WaitAsync(GossipProcess.Deadline);
        Assert.True(ready is not null, Log);
        return $"{JsonNode.Parse(ready)!["did"]}";
    }

    /// <summary>Waits until the node is ready with so many peers, and returns its status.</summary>
    public Task<JsonNode> WaitForPeersAsync(int count) => WaitForStatusAsync(
        status => (int)status["peersConnected"]! == count && status["notReady"]!.AsArray() is []);

    public async Task<JsonNode> WaitForStatusAsync(Func<JsonNode, bool> condition)
    {
        JsonNode? status = null;
        await Cluster.UntilAsync(
            async () => condition(status = JsonNode.Parse(
                await RunAsync("sleep 0.3; curl -sS --noproxy '*' 127.0.0.1:7780/status"))!),
            () => $"{status}\n{Log}");
        return status!;
    }
}
