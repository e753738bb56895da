using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// One run of a dimension at one size: new nodes with SQLite in this process, and the cost of each
/// step.
/// </summary>
internal sealed class GrowthRun(string folder, int count, TimeSpan idle) : IAsyncDisposable
{
    private const int Callers = 32;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>
    /// A node is not in its normal state until this has passed. It must be longer than a round.
    /// </summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>A node that has just started expects further members for about this long.</summary>
    private static readonly TimeSpan RedialMax = TimeSpan.FromMilliseconds(400);

    /// <summary>The shortest that a node accepts.</summary>
    private static readonly TimeSpan SweepIntervalMin = TimeSpan.FromMilliseconds(100);

    private readonly long _heapBefore = GC.GetTotalMemory(forceFullCollection: true);
    private GossipOptions? _options;
    private GossipNode? _node;
    private GossipNode? _peer;

    public int Count => count;

    public GossipNode Node => _node!;

    public GossipNode Peer => _peer!;

    public List<StepCost> Costs { get; } = [];

    /// <summary>Waits until a condition holds. Testing it must be cheap.</summary>
    public static Task UntilAsync(Func<bool> condition, string complaint) =>
        NodeCluster.UntilAsync(() => Task.FromResult(condition()), Deadline, complaint);

    public async Task StartAsync(GossipOptions options, bool hasPeer)
    {
        _options = Complete(options, "node");
        _node = await StartNodeAsync(_options);
        if (hasPeer)
        {
            _peer = await StartNodeAsync(Complete(new() { Bootstrap = [Node.Address!] }, "peer"));
        }

        await Task.Delay(CatchUpTimeout, TimeProvider.System);
        await SettleAsync();
    }

    public Task StartWithPeerAsync() => StartAsync(new(), hasPeer: true);

    /// <summary>Stops the node, and starts it again with its data and its address.</summary>
    public async Task RestartAsync()
    {
        var address = Node.Address;
        await Node.DisposeAsync();
        _node = await StartNodeAsync(_options! with { Listen = address });
        await SettleAsync();
    }

    /// <summary>Measures some work, including what it takes to bring the peer up to date.</summary>
    public Task StepAsync(string name, Func<Task> work) => MeasureAsync(name, async () =>
    {
        await work().WaitAsync(Deadline);
        await SettleAsync();
    });

    /// <summary>Measures the work for each thing in turn, so that no two share any of it.</summary>
    public Task OneByOneAsync(string name, Func<int, Task> work) => StepAsync(name, async () =>
    {
        for (var i = 0; i < count; i++)
        {
            await work(i);
        }
    });

    public Task ConcurrentlyAsync(string name, Func<int, Task> work) =>
        StepAsync(name, () => ForEachAsync(work));

    public Task ForEachAsync(Func<int, Task> work) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers },
        async (i, _) => await work(i));

    /// <summary>Waits first, because a node does part of each step's work a little later.</summary>
    public async Task IdleAsync()
    {
        await Task.Delay(idle / 4, TimeProvider.System);
        await MeasureAsync(StepCost.Idle, () => Task.Delay(idle, TimeProvider.System));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(
            new[] { _node, _peer }.OfType<GossipNode>().Select(n => n.DisposeAsync().AsTask()));
        Directory.Delete(folder, recursive: true);
    }

    private static Task<GossipNode> StartNodeAsync(GossipOptions options) =>
        GossipNode.StartAsync(options, NullLoggerFactory.Instance, TimeProvider.System);

    /// <summary>The idle period contains one sweep of retention, however short it is.</summary>
    private GossipOptions Complete(GossipOptions options, string name) => options with
    {
        DataDirectory = Path.Combine(folder, name),
        Listen = NodeCluster.AnyPort,
        Times = options.Times with { CatchUpTimeout = CatchUpTimeout, RedialMax = RedialMax },
        Retention = options.Retention with
        {
            SweepInterval = idle > SweepIntervalMin ? idle : SweepIntervalMin,
        },
    };

    private async Task MeasureAsync(string name, Func<Task> work)
    {
        var began = TimeProvider.System.GetTimestamp();
        var allocated = GC.GetTotalAllocatedBytes();
        var cpu = Environment.CpuUsage.TotalTime;
        await work();
        var seconds = TimeProvider.System.GetElapsedTime(began).TotalSeconds;
        cpu = Environment.CpuUsage.TotalTime - cpu;
        allocated = GC.GetTotalAllocatedBytes() - allocated;
        var heap = GC.GetTotalMemory(forceFullCollection: true) - _heapBefore;
        Costs.Add(new(name, seconds, cpu.TotalMilliseconds, allocated, heap));
    }

    private async Task SettleAsync()
    {
        if (_peer is null)
        {
            return;
        }

        await UntilAsync(
            () => Node.Peers().Any(peer => peer.State == "connected"), "The peer did not connect.");
        await NodeCluster.UntilAsync(
            async () => (await Node.SyncAsync(peer: null)).All(round => round.IsEqual),
            Deadline, "The node and its peer did not become equal.");
    }
}
