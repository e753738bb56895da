using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>Starts the servers of other systems on loopback, without TLS.</summary>
internal static class Brokers
{
    public static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(1);

    /// <summary>The folder of the gossip program that was built beside this one.</summary>
    public static string CurrentGossip
    {
        get
        {
            var own = new DirectoryInfo(AppContext.BaseDirectory);
            return Path.Combine(own.Parent!.Parent!.FullName, "Gossip.Host", own.Name);
        }
    }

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
        var nodes = await StartGossipAsync(
            cluster, new int[3], ["--topic", NodeWorker.Topic.Value]);
        return [.. nodes.Select(ready => (string)ready["api"]!)];
    }

    /// <summary>Nodes of the gossip program that serve MQTT.</summary>
    public static async Task<Uri[]> GossipMqttAsync(
        NodeCluster cluster, int count, string firstNodeSettings = "", string? program = null)
    {
        var nodes = await StartGossipAsync(
            cluster, new int[count], ["--mqtt", NodeCluster.AnyPort], firstNodeSettings, program);
        return [.. nodes.Select(ready => new Uri((string)ready["mqtt"]![0]!))];
    }

    /// <summary>One server with persistence, which drops nothing for a slow subscriber.</summary>
    public static async Task<Uri[]> MosquittoAsync(NodeCluster cluster)
    {
        var port = FreePorts(1)[0];
        var path = Path.Combine(cluster.Folder, "mosquitto");
        await File.WriteAllTextAsync($"{path}.conf", $"""
            listener {port} 127.0.0.1
            allow_anonymous true
            user {Environment.UserName}
            log_dest file {path}.log
            persistence true
            persistence_location {cluster.Folder}/
            max_queued_messages 0
            """);
        Start(cluster, "mosquitto", "-c", $"{path}.conf");
        await LoggedAsync(cluster, " running");
        return [new($"mqtt://127.0.0.1:{port}")];
    }

    public static async Task<Uri[]> MqttnetAsync(NodeCluster cluster)
    {
        var server = cluster.Launch([.. Self.Command, MqttnetWorker.Verb]);
        await cluster.OpenAsync(server, $"127.0.0.1:{FreePorts(1)[0]}");
        return [new(server.Address)];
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

    /// <summary>One server that stores nothing, as for a SignalR backplane.</summary>
    public static async Task<string> RedisInMemoryAsync(NodeCluster cluster)
    {
        var port = FreePorts(1)[0];
        Start(
            cluster, "redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--save", "",
            "--dir", cluster.Folder, "--logfile", "redis.log");
        await LoggedAsync(cluster, "Ready to accept connections");
        return $"127.0.0.1:{port}";
    }

    /// <summary>Returns what each node printed when it was ready. Port 0 means any port.</summary>
    private static async Task<List<JsonObject>> StartGossipAsync(
        NodeCluster cluster, int[] ports, string[] arguments, string firstNodeSettings = "",
        string? program = null)
    {
        program ??= CurrentGossip;
        List<JsonObject> nodes = [];
        for (var i = 0; i < ports.Length; i++)
        {
            var settings = Path.Combine(cluster.Folder, $"gossip{i}.conf");
            await File.WriteAllTextAsync(settings, $$"""
                gossip.http { requests-per-second = 1000000, requests-burst = 1000000 }
                gossip.log-level = error
                {{(i == 0 ? firstNodeSettings : "")}}
                """);
            Start(cluster, [
                "dotnet", "exec", Path.Combine(program, "gossip.dll"), "seed", "--json",
                "--config", settings, "--data", Path.Combine(cluster.Folder, $"gossip{i}"),
                "--listen", $"127.0.0.1:{ports[i]}", "--api", "127.0.0.1:0", .. arguments,
                .. nodes.SelectMany(peer => new[] { "--bootstrap", (string)peer["listen"]! }),
            ]);
            nodes.Add(await cluster.Servers[^1].ReadAsync("seed"));
        }

        return nodes;
    }

    /// <summary>Fails with advice on how to get a program, if it is missing.</summary>
    public static void Require(string program, string advice)
    {
        if (!Tool.Exists(program))
        {
            throw new BenchmarkException(
                $"There is no {program} on the PATH. {advice}, or leave it out with --against.");
        }
    }

    public static void Start(NodeCluster cluster, params string[] command)
    {
        Require(command[0], $"Run apt-get install {command[0]}");
        cluster.Servers.Add(NodeProcess.Launch(cluster.Folder, command));
    }

    /// <summary>Waits until so many servers have logged a text.</summary>
    public static Task LoggedAsync(NodeCluster cluster, string text, int servers = 1) =>
        NodeCluster.UntilAsync(
            () => Task.FromResult(servers <= Directory.EnumerateFiles(cluster.Folder, "*.log")
                .Count(log => File.ReadAllText(log).Contains(text, StringComparison.Ordinal))),
            StartDeadline,
            $"A server did not log '{text}'.");

    public static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count)
            .Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }
}
