using System.Net.NetworkInformation;
using System.Security.Cryptography;
using Gossip.Benchmarks.Cluster;

namespace Gossip.Benchmarks.Peers;

/// <summary>Starts a RabbitMQ cluster on loopback, with one quorum queue and without TLS.</summary>
internal static class RabbitServers
{
    public const int Count = 3;

    private const string Advice =
        "Install RabbitMQ 4, for example conda-forge's rabbitmq-server, and add its bin folder";

    /// <summary>Returns the addresses for clients. The first server leads the queue.</summary>
    public static async Task<string[]> StartAsync(NodeCluster cluster)
    {
        Brokers.Require("rabbitmq-server", Advice);
        Brokers.Require("epmd", Advice);
        var ports = Brokers.FreePorts((2 * Count) + 1);
        var (clientPorts, nodePorts, mapperPort) = (ports[..Count], ports[Count..^1], ports[^1]);

        // Erlang would otherwise start its port mapper as a daemon that outlives the benchmark.
        Brokers.Start(cluster, "epmd", "-address", "127.0.0.1", "-port", $"{mapperPort}");
        await WaitForListenersAsync([mapperPort]);
        await WriteCookieAsync(cluster.Folder);
        for (var i = 0; i < Count; i++)
        {
            await StartNodeAsync(cluster, i, clientPorts[i], nodePorts[i], mapperPort);
        }

        // A node accepts clients only after it has joined the cluster.
        await WaitForListenersAsync(clientPorts);
        string[] servers = [.. clientPorts.Select(port => $"127.0.0.1:{port}")];
        await RabbitWorker.CreateQueueAsync(servers);
        return servers;
    }

    private static string NameOf(int node) => $"rabbit{node}@localhost";

    private static async Task StartNodeAsync(
        NodeCluster cluster, int node, int clientPort, int nodePort, int mapperPort)
    {
        var path = Path.Combine(cluster.Folder, $"rabbit{node}");
        var members = Enumerable.Range(0, Count)
            .Select(i => $"cluster_formation.classic_config.nodes.{i + 1} = {NameOf(i)}");
        await File.WriteAllTextAsync($"{path}.conf", $"""
            listeners.tcp.1 = 127.0.0.1:{clientPort}
            distribution.listener.interface = 127.0.0.1
            cluster_formation.peer_discovery_backend = classic_config
            {string.Join('\n', members)}

            """);
        Brokers.Start(cluster, [
            "env",
            $"HOME={cluster.Folder}",
            $"ERL_CRASH_DUMP={path}.dump",
            "ERL_EPMD_ADDRESS=127.0.0.1",
            $"ERL_EPMD_PORT={mapperPort}",

            // This also reaches the temporary Erlang nodes that a server starts.
            "ERL_AFLAGS=-kernel inet_dist_use_interface {127,0,0,1}",
            $"RABBITMQ_NODENAME={NameOf(node)}",
            $"RABBITMQ_DIST_PORT={nodePort}",
            $"RABBITMQ_CONFIG_FILE={path}.conf",
            $"RABBITMQ_ENABLED_PLUGINS_FILE={path}.plugins",
            $"RABBITMQ_MNESIA_BASE={path}",
            $"RABBITMQ_LOG_BASE={path}",

            // The script then becomes the Erlang process, which is the one to measure and to end.
            "RABBITMQ_ALLOW_INPUT=1",
            "RABBITMQ_SERVER_START_ARGS=-noinput +Bd",

            // The nodes share their cores, so a scheduler must neither spin nor be bound to one.
            "RABBITMQ_SCHEDULER_BUSY_WAIT_THRESHOLD=none",
            "RABBITMQ_SCHEDULER_BIND_TYPE=u",
            "rabbitmq-server",
        ]);
    }

    private static async Task WriteCookieAsync(string home)
    {
        var path = Path.Combine(home, ".erlang.cookie");
        await File.WriteAllTextAsync(path, RandomNumberGenerator.GetHexString(32));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead);
        }
    }

    private static Task WaitForListenersAsync(int[] ports) => NodeCluster.UntilAsync(
        () => Task.FromResult(ports.All(ListeningPorts().Contains)),
        Brokers.StartDeadline,
        "RabbitMQ did not start.");

    private static HashSet<int> ListeningPorts() =>
        [.. IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(l => l.Port)];
}
