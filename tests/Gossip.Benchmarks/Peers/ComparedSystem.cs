using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Peers;

/// <summary>A system that users might pick, with its makers' or its usual client for .NET.
/// </summary>
/// <param name="Name">As on the command line.</param>
/// <param name="Title">For pictures, with what it promises.</param>
/// <param name="Worker">The inside of each process that publishes or subscribes.</param>
/// <param name="Servers">Starts its brokers, and returns their addresses; null: it has none.
/// </param>
internal sealed record ComparedSystem(
    string Name, string Title, Func<WorkerLoop> Worker,
    Func<NodeCluster, Task<string[]>>? Servers = null)
{
    public const string Verb = "client";

    /// <summary>Ours is the first.</summary>
    public static IReadOnlyList<ComparedSystem> All { get; } =
    [
        new("gossip", "Gossip: fsync, signed, TLS", () => new NodeWorker()),
        new("nats", "NATS core: nothing kept", () => new NatsWorker(), Brokers.NatsAsync)
        {
            Concurrency = 1, // A call only fills a buffer; several would queue at its lock.
        },
        new("jetstream", "JetStream R3: files", () => new JetStreamWorker(), Brokers.NatsAsync),
        new("redis", "Redis stream, replica: files", () => new RedisWorker(), Brokers.RedisAsync),
        new("pubsub", "DistributedPubSub: nothing kept", () => new PubSubWorker()),
        new("baseline", "Fsync, signatures, TLS alone", () => new BaselineWorker()),
    ];

    /// <summary>Publish calls that are open at once; null: many.</summary>
    public int? Concurrency { get; init; }

    public static ComparedSystem Named(string name) => All.FirstOrDefault(s => s.Name == name)
        ?? throw new BenchmarkException(
            $"'{name}' is none of {string.Join(", ", All.Select(s => s.Name))}.");

    /// <summary>Starts so many subscribers; they are spread over the brokers.</summary>
    public async Task StartAsync(NodeCluster cluster, int nodes)
    {
        string[] command = [.. Self.Command, Verb, Name];
        if (Servers is null)
        {
            await cluster.AddAsync(nodes, command);
            return;
        }

        var servers = await Servers(cluster);
        for (var i = 0; i < nodes; i++)
        {
            await cluster.Launch(command).OpenAsync("", [servers[i % servers.Length]], 0, null);
        }
    }
}
