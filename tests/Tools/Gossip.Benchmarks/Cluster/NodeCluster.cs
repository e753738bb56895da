using System.Text.Json.Nodes;
using Gossip.Benchmarks.Worker;
using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Cluster;

/// <summary>Some node processes that know each other, with their data in one folder.</summary>
internal sealed class NodeCluster : IDisposable
{
    /// <summary>More nodes run without Akka.Cluster, and find each other by one address.</summary>
    private const int MembersMax = 25;

    public const string AnyPort = "127.0.0.1:0";

    private static readonly TimeSpan ConnectDeadline = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<NodeProcess> _nodes = [];
    private readonly int _topics;
    private PostgresServer? _postgres;
    private bool _sharesDatabase;

    /// <summary>A cluster without nodes.</summary>
    public NodeCluster(Settings settings, string name = "")
    {
        _topics = settings.Topics;
        Folder = Directory.CreateDirectory(Path.Combine(
            settings.Directory, $"gossip-benchmark-{Environment.ProcessId}{name}")).FullName;
    }

    /// <summary>Runs a node of ours.</summary>
    public static string[] NodeCommand { get; } = [.. Self.Command, NodeWorker.Verb];

    /// <summary>Holds all data, and is deleted in the end.</summary>
    public string Folder { get; }

    public IReadOnlyList<NodeProcess> Nodes => _nodes;

    /// <summary>Brokers that the nodes are clients of; they end with the cluster.</summary>
    public List<NodeProcess> Servers { get; } = [];

    public IEnumerable<int> Processes => _nodes.Concat(Servers).Select(n => n.Id);

    /// <summary>Starts nodes of ours on loopback, and waits until all are connected.</summary>
    public static async Task<NodeCluster> StartAsync(Settings settings)
    {
        var cluster = new NodeCluster(settings);
        try
        {
            await (settings.Nodes <= MembersMax
                ? cluster.AddAsync(settings.Nodes, NodeCommand)
                : cluster.AddOverlayAsync(settings.Nodes));
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Starts a server with one database for all nodes that are added later, or one for each.
    /// Returns the connection string of the shared one.
    /// </summary>
    public async Task<string> StartPostgresAsync(bool isShared)
    {
        if (PostgresServer.Programs is null)
        {
            throw new BenchmarkException("This needs PostgreSQL: apt-get install postgresql");
        }

        var server = new PostgresServer { UsesFsync = true };
        await server.InitializeAsync();
        (_postgres, _sharesDatabase) = (server, isShared);
        await DatabaseCost.EnableAsync(server);
        return server.DefaultDatabase;
    }

    /// <summary>Returns null unless the nodes share a database.</summary>
    public async Task<DatabaseCost?> ReadDatabaseCostAsync() =>
        _sharesDatabase ? await DatabaseCost.ReadAsync(_postgres!.DefaultDatabase) : null;

    /// <summary>Adds nodes on loopback, and waits until all are connected.</summary>
    public async Task AddAsync(int count, string[] command, Func<int, bool>? subscribes = null)
    {
        for (var i = 0; i < count; i++)
        {
            var node = Launch(command);
            node.Subscribes = subscribes?.Invoke(i) ?? true;
            node.Database = _postgres is null || _sharesDatabase
                ? _postgres?.DefaultDatabase
                : await _postgres.CreateDatabaseAsync();
            await OpenAsync(node, AnyPort);
        }

        await ConnectedAsync();
    }

    private async Task AddOverlayAsync(int count)
    {
        var seed = Launch(NodeCommand);
        await seed.OpenAsync(AnyPort, [], 0, null, isOverlay: true);
        foreach (var some in Enumerable.Range(1, count - 1).Chunk(Environment.ProcessorCount))
        {
            await Task.WhenAll(some.Select(_ => Launch(NodeCommand)
                .OpenAsync(AnyPort, [seed.Address], 0, null, isOverlay: true)));
        }

        await ConnectedAsync(NodeWorker.OverlayConnections / 2);
    }

    /// <summary>Adds a process, in which no node runs yet.</summary>
    public NodeProcess Launch(string[] command)
    {
        _nodes.Add(NodeProcess.Launch(Path.Combine(Folder, $"node{_nodes.Count}"), command));
        _nodes[^1].Topics = _topics;
        return _nodes[^1];
    }

    /// <summary>Starts the node of a process, with the addresses of all others.</summary>
    public Task OpenAsync(NodeProcess node, string listen, int phase = 0, long? after = null) =>
        node.OpenAsync(listen, _nodes.Where(n => n != node).Select(n => n.Address), phase, after);

    /// <summary>Stops or kills one, and leaves its data.</summary>
    public async Task EndAsync(int index, bool isKilled)
    {
        await (isKilled ? _nodes[index].KillAsync() : _nodes[index].StopAsync());
        _nodes[index].Dispose();
    }

    /// <summary>The same node again: its data, its address.</summary>
    public async Task<NodeProcess> RestartAsync(
        int index, int phase, long? after = null, string[]? command = null)
    {
        var before = _nodes[index];
        _nodes[index] = NodeProcess.Launch(before.Directory, command ?? NodeCommand);
        (_nodes[index].Database, _nodes[index].Subscribes) = (before.Database, before.Subscribes);
        await OpenAsync(_nodes[index], before.Address, phase, after);
        return _nodes[index];
    }

    /// <summary>Starts a node with a new key and no data in place of one that has ended.</summary>
    public Task ReplaceAsync(int index, string[] command, string listen)
    {
        var directory = _nodes[index].Directory;
        Directory.Delete(directory, recursive: true);
        _nodes[index] = NodeProcess.Launch(directory, command);
        return OpenAsync(_nodes[index], listen);
    }

    /// <summary>Stops all nodes, but not their processes, and starts them again afterwards.
    /// </summary>
    public async Task PauseAsync(Func<Task> meanwhile)
    {
        await AskAllAsync("close");
        await meanwhile();
        foreach (var node in _nodes)
        {
            await OpenAsync(node, node.Address);
        }
    }

    /// <summary>Until every node is connected to so many others, or to all.</summary>
    public Task ConnectedAsync(int? others = null) => UntilAsync(
        async () =>
        {
            var peers = await AskAllAsync("status");
            return peers.All(p => p["peers"]!.GetValue<int>() >= (others ?? _nodes.Count - 1));
        },
        ConnectDeadline,
        "the nodes did not find each other");

    public Task<JsonObject[]> AskAllAsync(string what, Func<JsonObject>? with = null) =>
        Task.WhenAll(_nodes.Select(n => n.AskAsync(what, with?.Invoke())));

    /// <summary>Looks again and again, so that no figure depends on when it is asked for.</summary>
    public static async Task UntilAsync(
        Func<Task<bool>> isDone, TimeSpan deadline, string complaint)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!await isDone())
        {
            if (TimeProvider.System.GetElapsedTime(start) > deadline)
            {
                throw new BenchmarkException(complaint);
            }

            await Task.Delay(PollInterval, TimeProvider.System);
        }
    }

    public void Dispose()
    {
        _nodes.ForEach(n => n.Dispose());
        Servers.ForEach(n => n.Dispose());
        _postgres?.DisposeAsync().GetAwaiter().GetResult();
        Directory.Delete(Folder, recursive: true);
    }
}
