using Gossip.Actors;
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
        new("gossip", "Gossip: signed, flushed to one disk", () => new NodeWorker())
        {
            HasNodeRuntime = true,
        },
        new("gossip-peer", "Gossip: signed, flushed to two disks",
            () => new NodeWorker { Options = new() { Acks = Acks.Peers(1) } })
        {
            HasNodeRuntime = true,
        },
        new("gossip-app", "Gossip: IGossipPublisher, .NET's defaults",
            () => new NodeWorker { Options = new() }),
        new("gossip-http", "Gossip over HTTP: three servers", () => new HttpWorker(),
            Brokers.GossipAsync),
        new("baseline", "Only signatures, flushes and TLS", () => new BaselineWorker())
        {
            HasNodeRuntime = true,
        },
        new("jetstream", "JetStream, three servers: not flushed", () => new JetStreamWorker(3),
            cluster => Brokers.NatsAsync(cluster, 3)),
        new("jetstream-1", "JetStream, one server: not flushed", () => new JetStreamWorker(1),
            cluster => Brokers.NatsAsync(cluster, 1)),
        new("redis", "Redis stream, replica: not flushed", () => new RedisWorker(),
            Brokers.RedisAsync),
        new("nats", "NATS core, three servers: not stored", () => new NatsWorker(),
            cluster => Brokers.NatsAsync(cluster, 3))
        {
            HasReceipts = false,
        },
        new("nats-1", "NATS core, one server: not stored", () => new NatsWorker(),
            cluster => Brokers.NatsAsync(cluster, 1))
        {
            HasReceipts = false,
        },
        new("pubsub", "DistributedPubSub: not stored", () => new PubSubWorker())
        {
            HasReceipts = false,
        },
    ];

    /// <summary>Whether a publish waits for an answer, so that callers matter.</summary>
    public bool HasReceipts { get; init; } = true;

    /// <summary>Whether it runs with NodeRuntime.props instead of the defaults of .NET.</summary>
    public bool HasNodeRuntime { get; init; }

    public bool IsGossip => Name.StartsWith("gossip", StringComparison.Ordinal);

    public static ComparedSystem Named(string name) => All.FirstOrDefault(s => s.Name == name)
        ?? throw new BenchmarkException(
            $"'{name}' is none of {string.Join(", ", All.Select(s => s.Name))}.");

    /// <summary>Starts so many subscribers; they are spread over the brokers.</summary>
    public async Task StartAsync(NodeCluster cluster, int nodes)
    {
        var program = HasNodeRuntime ? Self.Command : Self.WithDefaultRuntime(cluster.Folder);
        string[] command = [.. program, Verb, Name];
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
