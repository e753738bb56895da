using System.Net;
using System.Net.Sockets;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>Starts the servers of other systems on loopback, without TLS.</summary>
internal static class Brokers
{
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(1);

    /// <summary>One server or a cluster, which drops nothing for a slow subscriber.</summary>
    public static async Task<string[]> NatsAsync(NodeCluster cluster, int servers)
    {
        var ports = FreePorts(2 * servers);
        var routes = string.Join(", ", ports[servers..].Select(port => $"nats://127.0.0.1:{port}"));
        for (var i = 0; i < servers; i++)
        {
            var path = Path.Combine(cluster.Folder, $"nats{i}");
            var links = $"name: all, listen: \"127.0.0.1:{ports[servers + i]}\"";
            await File.WriteAllTextAsync($"{path}.conf", $$"""
                server_name: nats{{i}}
                listen: "127.0.0.1:{{ports[i]}}"
                log_file: "{{path}}.log"
                max_pending: 1GB
                jetstream { store_dir: "{{path}}" }
                {{(servers == 1 ? "" : $"cluster {{ {links}, routes: [{routes}] }}")}}
                """);
            Start(cluster, "nats-server", "-c", $"{path}.conf");
        }

        await LoggedAsync(
            cluster,
            servers == 1 ? "Server is ready" : "Self is new JetStream cluster metadata leader");
        return [.. ports[..servers].Select(port => $"127.0.0.1:{port}")];
    }

    /// <summary>Three nodes of the gossip program, without a rate limit for requests.</summary>
    public static async Task<string[]> GossipAsync(NodeCluster cluster)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        var program = Path.Combine(own.Parent!.Parent!.FullName, "Gossip.Host", own.Name);
        var settings = Path.Combine(cluster.Folder, "gossip.conf");
        await File.WriteAllTextAsync(settings, """
            gossip.http { requests-per-second = 1000000, requests-burst = 1000000 }
            gossip.log-level = error
            """);
        var (peers, apis) = (new List<string>(), new List<string>());
        for (var i = 0; i < 3; i++)
        {
            Start(cluster, [
                "dotnet", "exec", Path.Combine(program, "gossip.dll"), "seed", "--json",
                "--config", settings, "--data", Path.Combine(cluster.Folder, $"gossip{i}"),
                "--listen", "127.0.0.1:0", "--api", "127.0.0.1:0",
                "--topic", NodeWorker.Topic.Value, .. peers,
            ]);
            var ready = await cluster.Servers[^1].ReadAsync("seed");
            peers.AddRange("--bootstrap", (string)ready["listen"]!);
            apis.Add((string)ready["api"]!);
        }

        return [.. apis];
    }

    /// <summary>A primary and a replica, whose files are flushed each second.</summary>
    public static async Task<string[]> RedisAsync(NodeCluster cluster)
    {
        var ports = FreePorts(2);
        foreach (var port in ports)
        {
            var path = Directory.CreateDirectory(Path.Combine(cluster.Folder, $"redis{port}"));
            await File.WriteAllTextAsync($"{path}.conf", $"""
                bind 127.0.0.1
                port {port}
                dir "{path}"
                logfile "{path}.log"
                appendonly yes
                save ""
                repl-diskless-sync-delay 0
                client-output-buffer-limit replica 0 0 0
                {(port == ports[0] ? "" : $"replicaof 127.0.0.1 {ports[0]}")}
                """);
            Start(cluster, "redis-server", $"{path}.conf");
        }

        await LoggedAsync(cluster, "Finished with success");
        return [.. ports.Select(port => $"127.0.0.1:{port}")];
    }

    private static void Start(NodeCluster cluster, params string[] command) =>
        cluster.Servers.Add(Tool.Exists(command[0])
            ? NodeProcess.Launch(cluster.Folder, command)
            : throw new BenchmarkException(
                $"There is no {command[0]} on the PATH: apt-get install {command[0]}, or leave it "
                + "out with --against."));

    private static Task LoggedAsync(NodeCluster cluster, string text) => NodeCluster.UntilAsync(
        () => Task.FromResult(Directory.EnumerateFiles(cluster.Folder, "*.log")
            .Any(log => File.ReadAllText(log).Contains(text, StringComparison.Ordinal))),
        StartDeadline,
        $"No server logged '{text}'.");

    private static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count)
            .Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }
}
