using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// The two nodes of <see cref="LargeTopic"/>, and what they have acknowledged. The writer fills the
/// topic and stays up. The replica is restarted and replaced.
/// </summary>
internal sealed class LargeTopicNodes : IDisposable
{
    private static readonly string[] Command = [.. Self.Command, LargeTopicWorker.Verb];
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A wait fails after this long without progress, whatever the size.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly Settings _settings;
    private readonly string _folder;
    private readonly PosixSignalRegistration[] _signals;
    private readonly Lock _gate = new();

    /// <summary>The processes that run, and the series of their steady publishers.</summary>
    private readonly Dictionary<NodeProcess, int> _running = [];

    /// <summary>The messages of each series that are known to be acknowledged.</summary>
    private readonly List<int> _acknowledged = [];

    public LargeTopicNodes(Settings settings)
    {
        _settings = settings;
        _folder = Directory.CreateDirectory(Path.Combine(
            settings.Directory, $"gossip-benchmark-{Environment.ProcessId}")).FullName;

        // An interrupted run must not leave tens of gigabytes behind.
        _signals = Array.ConvertAll(
            [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP],
            signal => PosixSignalRegistration.Create(signal, _ => DeleteAll()));
    }

    public NodeProcess Writer { get; private set; } = null!;

    public NodeProcess Replica { get; private set; } = null!;

    public async Task StartAsync()
    {
        Writer = await LaunchAsync("writer", NodeCluster.AnyPort, [], quota: 0);
        Replica = await LaunchAsync("replica", NodeCluster.AnyPort, [Writer.Address], quota: 0);
        await WaitForCopyAsync(Writer, Replica);
    }

    /// <summary>Publishes a new series on the writer, from concurrent callers.</summary>
    public async Task PublishAsync(int count, int concurrency)
    {
        await Writer.AskAsync("publish", new()
        {
            ["phase"] = _acknowledged.Count,
            ["publisher"] = 0,
            ["size"] = _settings.Size,
            ["rate"] = 0,
            ["concurrency"] = concurrency,
            ["count"] = count,
            ["seconds"] = TimeSpan.FromDays(1).TotalSeconds,
        });
        _acknowledged.Add(count);
    }

    public async Task EndReplicaAsync(bool isKilled)
    {
        await DescribeAsync(Replica);
        await (isKilled ? Replica.KillAsync() : Replica.StopAsync());
        lock (_gate)
        {
            _running.Remove(Replica);
            Replica.Dispose();
        }
    }

    /// <summary>Ends the replica once the writer has its messages, and deletes its data.</summary>
    public async Task RemoveReplicaAsync()
    {
        await Replica.AskAsync("stop-publishing");
        await WaitForCopyAsync(Replica, Writer);
        await EndReplicaAsync(isKilled: false);
        Directory.Delete(Replica.Directory, recursive: true);
    }

    public async Task StartReplicaAsync(long quota = 0) =>
        Replica = await LaunchAsync("replica", Replica.Address, [Writer.Address], quota);

    /// <summary>Returns the size of the topic on a node.</summary>
    public async Task<JsonObject> DescribeAsync(NodeProcess node)
    {
        var topic = await node.AskAsync("topic");
        _acknowledged[_running[node]] = (int)topic["acknowledged"]!;
        return topic;
    }

    /// <summary>Waits until a node has delivered all that another one has now.</summary>
    public async Task WaitForCopyAsync(NodeProcess from, NodeProcess to)
    {
        var heads = (await DescribeAsync(from))["delivered"]!.AsObject();
        await WaitAsync(to, "A node has not caught up.", topic => heads.Sum(
            log => Math.Max(0, (long)log.Value! - ((long?)topic["delivered"]![log.Key] ?? 0))));
    }

    /// <summary>Waits until the replica stores no more than this.</summary>
    public Task WaitForQuotaAsync(long bytes) => WaitAsync(
        Replica, "Retention has not met the quota.", topic => (long)topic["bytes"]! - bytes);

    /// <summary>Reads the whole topic on the replica, and returns the number of messages.</summary>
    /// <param name="isTrimmed">Whether retention has deleted the beginning.</param>
    /// <exception cref="BenchmarkException">An acknowledged message is missing.</exception>
    public async Task<long> VerifyAsync(bool isTrimmed)
    {
        await WaitForCopyAsync(Writer, Replica);
        var found = await Replica.AskAsync("read");
        var read = 0L;
        foreach (var (series, count) in _acknowledged.Index())
        {
            var range = found[$"{series}"]?.AsArray().GetValues<int>().ToArray();
            var (first, end) = range is null ? (count, count) : (range[0], range[1]);
            if (end < count || (first > 0 && !isTrimmed))
            {
                throw new BenchmarkException(
                    $"Messages are lost: of {count} in series {series}, the replica has "
                    + (range is null ? "none." : $"only {first} to {end - 1}."));
            }

            read += end - first;
        }

        return read;
    }

    public void Dispose()
    {
        DeleteAll();
        Array.ForEach(_signals, signal => signal.Dispose());
    }

    private async Task<NodeProcess> LaunchAsync(
        string name, string listen, string[] bootstrap, long quota)
    {
        NodeProcess node;
        lock (_gate)
        {
            node = NodeProcess.Launch(Path.Combine(_folder, name), Command);
            _running.Add(node, _acknowledged.Count);
            _acknowledged.Add(0);
        }

        await node.AskAsync("set-up", new()
        {
            ["series"] = _running[node],
            ["size"] = _settings.Size,
            ["quota"] = quota,
            ["grace"] = _settings.Grace.TotalSeconds,
        });
        await node.OpenAsync(listen, bootstrap, phase: 0, after: null);
        return node;
    }

    /// <summary>Waits until nothing remains of some work on a node.</summary>
    private async Task WaitAsync(
        NodeProcess node, string complaint, Func<JsonObject, long> remainingOf)
    {
        var (least, progressAt) = (long.MaxValue, 0L);
        while (remainingOf(await DescribeAsync(node)) is > 0 and var remaining)
        {
            if (remaining < least)
            {
                (least, progressAt) = (remaining, TimeProvider.System.GetTimestamp());
            }
            else if (TimeProvider.System.GetElapsedTime(progressAt) > Patience + _settings.Grace)
            {
                throw new BenchmarkException(complaint);
            }

            await Task.Delay(PollInterval, TimeProvider.System);
        }
    }

    private void DeleteAll()
    {
        lock (_gate)
        {
            foreach (var node in _running.Keys)
            {
                node.Dispose();
            }

            _running.Clear();
            if (Directory.Exists(_folder))
            {
                Directory.Delete(_folder, recursive: true);
            }
        }
    }
}
