using System.Net;
using System.Net.Sockets;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Peers;

/// <summary>Starts the servers of other systems on loopback, without TLS.</summary>
internal static class Brokers
{
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(1);

    /// <summary>Three servers in a cluster, which drop nothing for a slow subscriber.</summary>
    public static async Task<string[]> NatsAsync(NodeCluster cluster)
    {
        var ports = FreePorts(6);
        var routes = string.Join(", ", ports[3..].Select(port => $"nats://127.0.0.1:{port}"));
        for (var i = 0; i < 3; i++)
        {
            var path = Path.Combine(cluster.Folder, $"nats{i}");
            await File.WriteAllTextAsync($"{path}.conf", $$"""
                server_name: nats{{i}}
                listen: "127.0.0.1:{{ports[i]}}"
                log_file: "{{path}}.log"
                max_pending: 1GB
                jetstream { store_dir: "{{path}}" }
                cluster { name: all, listen: "127.0.0.1:{{ports[3 + i]}}", routes: [{{routes}}] }
                """);
            Start(cluster, "nats-server", "-c", $"{path}.conf");
        }

        await LoggedAsync(cluster, "Self is new JetStream cluster metadata leader");
        return [.. ports[..3].Select(port => $"127.0.0.1:{port}")];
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
