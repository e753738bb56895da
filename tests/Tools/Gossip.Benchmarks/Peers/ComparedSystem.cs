using Gossip.Actors;
using Gossip.Actors.Protocol;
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

    private const string SingleSubscriberGossip = "gossip-peer-single";
    private const string GossipInSeats = "gossip-seats";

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
        new("gossip-memory", "Gossip: signed, in the memory of two nodes",
            () => new NodeWorker
            {
                MainTopic = new(TopicName.MemoryPrefix + NodeWorker.Topic),
                Options = new() { Acks = Acks.Peers(1) },
            })
        {
            HasNodeRuntime = true,
        },
        new(SingleSubscriberGossip, "Gossip: two disks, one subscriber",
            () => new NodeWorker { Options = new() { Acks = Acks.Peers(1) } })
        {
            HasNodeRuntime = true,
            HasOneSubscriber = true,
        },
        new("rabbitmq", "RabbitMQ: two disks, one consumer", () => new RabbitWorker(),
            RabbitServers.StartAsync)
        {
            HasOneSubscriber = true,
        },
        new(GossipInSeats, "Gossip: a shared database", () => new ServiceWorker(hasSeat: true))
        {
            HasNodeRuntime = true,
            HasOneSubscriber = true,
            Postgres = PostgresUse.Shared,
        },
        new("gossip-link", "Gossip: a shared database, no route",
            () => new ServiceWorker(hasSeat: true) { Listens = false })
        {
            HasNodeRuntime = true,
            HasOneSubscriber = true,
            Postgres = PostgresUse.Shared,
        },
        new("gossip-postgres", "Gossip: a database for each node",
            () => new ServiceWorker(hasSeat: false))
        {
            HasNodeRuntime = true,
            HasOneSubscriber = true,
            Postgres = PostgresUse.PerNode,
        },
        new("wolverine", "Wolverine: a queue in PostgreSQL", () => new WolverineWorker())
        {
            HasNodeRuntime = true,
            HasOneSubscriber = true,
            Postgres = PostgresUse.Shared,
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

    /// <summary>
    /// Whether it does the work of a replicated queue: three nodes store each message, the first
    /// takes the publishes, and only the second delivers them.
    /// </summary>
    public bool HasOneSubscriber { get; init; }

    public PostgresUse Postgres { get; init; }

    /// <summary>The variant of Gossip that does the same work, to which ratios refer.</summary>
    public ComparedSystem Reference => Postgres != PostgresUse.None ? Named(GossipInSeats)
        : HasOneSubscriber ? Named(SingleSubscriberGossip)
        : All[0];

    public bool IsGossip => Name.StartsWith("gossip", StringComparison.Ordinal);

    public static ComparedSystem Named(string name) => All.FirstOrDefault(s => s.Name == name)
        ?? throw new BenchmarkException(
            $"'{name}' is none of {string.Join(", ", All.Select(s => s.Name))}.");

    /// <summary>The named systems, preceded by those to which their ratios refer.</summary>
    public static ComparedSystem[] WithReferences(IEnumerable<string> names)
    {
        ComparedSystem[] named = [.. names.Select(Named).DefaultIfEmpty(All[0])];
        return [.. named.Select(system => system.Reference).Union(named)];
    }

    /// <summary>The number of nodes that run when so many are requested.</summary>
    public int NodesFor(int requested) => HasOneSubscriber ? RabbitServers.Count : requested;

    /// <summary>Starts so many nodes or clients; the clients are spread over the brokers.</summary>
    public async Task StartAsync(NodeCluster cluster, int nodes)
    {
        var program = HasNodeRuntime ? Self.Command : Self.WithDefaultRuntime(cluster.Folder);
        string[] command = [.. program, Verb, Name];
        if (Postgres != PostgresUse.None)
        {
            await cluster.StartPostgresAsync(isShared: Postgres == PostgresUse.Shared);
        }

        if (Servers is null)
        {
            await cluster.AddAsync(nodes, command, Subscribes);
            return;
        }

        var servers = await Servers(cluster);

        // A client that neither publishes nor subscribes would only add to the figures.
        var clients = HasOneSubscriber ? 2 : nodes;
        for (var i = 0; i < clients; i++)
        {
            var client = cluster.Launch(command);
            client.Subscribes = Subscribes(i);
            await client.OpenAsync("", [servers[i % servers.Length]], 0, null);
        }
    }

    private bool Subscribes(int node) => !HasOneSubscriber || node == 1;
}

/// <summary>Which databases the nodes of a compared system have on one server.</summary>
internal enum PostgresUse
{
    None,
    Shared,
    PerNode,
}
