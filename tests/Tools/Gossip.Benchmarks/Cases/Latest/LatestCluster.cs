using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>Nodes in this process, with SQLite and TLS, that share a latest-value topic.</summary>
internal sealed class LatestCluster(Settings settings, string folder) : IAsyncDisposable
{
    public const string Topic = "prices";

    private const int Mebibyte = 1024 * 1024;
    private const int BatchKeys = 1000;

    private readonly List<GossipNode> _nodes = [];

    public string[] Keys { get; } =
        [.. Enumerable.Range(0, settings.Count ?? 100_000).Select(i => $"item-{i:D7}")];

    /// <summary>The topic at each node.</summary>
    public List<ILatestValues<ReadOnlyMemory<byte>>> Values { get; } = [];

    /// <summary>The bytes of the keys and values alone.</summary>
    public long UserBytes => (long)Keys.Length * (Keys[0].Length + settings.Size);

    /// <summary>The largest data directory. A listed file may have been renamed since.</summary>
    public long DiskBytes => Directory.GetDirectories(folder, "node*").Max(node =>
        new DirectoryInfo(node).GetFiles("*", SearchOption.AllDirectories)
            .Where(file => file.Exists).Sum(file => file.Length));

    private TimeSpan Deadline => TimeSpan.FromMinutes(2) + (10 * settings.Grace);

    public async Task StartAsync()
    {
        while (_nodes.Count < settings.Nodes)
        {
            await AddNodeAsync();
        }

        await Task.WhenAll(Values.Select(values => values.WaitForCatchUpAsync()));
    }

    /// <summary>The values are random, so that compression cannot improve the figures.</summary>
    public Task PutAllAsync() =>
        WriteAllAsync(key => LatestWrite.Put(key, RandomNumberGenerator.GetBytes(settings.Size)));

    /// <summary>Writes each key once, in batches that go to the nodes in turn.</summary>
    public async Task WriteAllAsync(Func<string, LatestWrite> write)
    {
        var everywhere = new PublishOptions
        {
            Acks = Values.Count > 1 ? Acks.Peers(Values.Count - 1) : Acks.Local,
            AcksTimeout = Deadline,
        };
        await Parallel.ForEachAsync(
            Keys.Chunk(BatchKeys).Index(),
            async (batch, stop) => await Values[batch.Index % Values.Count]
                .WriteAsync(batch.Item.Select(write), everywhere, stop));
    }

    /// <summary>The most bytes of entries that a node stores.</summary>
    public async Task<long> StoredBytesAsync() =>
        (await Task.WhenAll(_nodes.Select(node => node.TopicsAsync())))
        .Max(topics => topics.Single(topic => topic.Name.Value == Topic).Statistics.Bytes);

    public async Task<long> LiveBytesAsync() => (await Values[0].GetStatusAsync()).LiveBytes;

    /// <summary>Waits for the promised size, and returns it. A log keeps its last entry.</summary>
    public async Task<long> WaitForBoundAsync(long liveBytes)
    {
        var bound = (4 * liveBytes) + Mebibyte + (_nodes.Count * Mebibyte);
        await Task.Delay(settings.Grace * 1.5, TimeProvider.System);
        await NodeCluster.UntilAsync(
            async () => await StoredBytesAsync() <= bound, Deadline,
            $"A node stores more than the promised {bound} bytes.");
        return bound;
    }

    /// <summary>Adds an empty node, checks its values, and returns what it fetched.</summary>
    public async Task<JsonObject> MeasureNewcomerAsync(string name)
    {
        var before = Machine.LoopbackBytes();
        var started = TimeProvider.System.GetTimestamp();
        await AddNodeAsync();
        await Values[^1].WaitForCatchUpAsync();
        var fetched = Machine.LoopbackBytes() - before;
        var elapsed = TimeProvider.System.GetElapsedTime(started);
        var live = await LiveBytesAsync();
        await CheckEqualAsync(Keys.Length);
        return new()
        {
            ["case"] = name,
            ["figure"] = "newcomer",
            ["seconds"] = Math.Round(elapsed.TotalSeconds, 1),
            ["wire_bytes"] = fetched,
            ["live_bytes"] = live,
            ["user_bytes"] = UserBytes,
            ["ratio"] = Math.Round((double)fetched / live, 2),
        };
    }

    public async Task CheckEqualAsync(int keys)
    {
        var expected = await Values[0].ListAsync();
        foreach (var values in Values)
        {
            var found = await values.ListAsync();
            if (found.Count != keys || !found.Zip(expected).All(pair =>
                pair.First.Value.Span.SequenceEqual(pair.Second.Value.Span)))
            {
                throw new BenchmarkException(
                    $"The nodes' values differ. One has {found.Count} keys of {keys}.");
            }
        }
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private async Task AddNodeAsync()
    {
        var options = new GossipOptions
        {
            DataDirectory = Path.Combine(folder, $"node{_nodes.Count}"),
            Listen = "127.0.0.1:0",
            Bootstrap = [.. _nodes.Select(node => node.Address!)],
            Topics = [new(Topic)],
            Cluster = false,
            Retention = new()
            {
                Grace = settings.Grace,
                KeepDeletions = settings.Grace,
                SweepInterval = settings.Grace / 6,
            },
        };
        _nodes.Add(await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System));
        Values.Add(await _nodes[^1].OpenLatestAsync(Topic));
    }
}
