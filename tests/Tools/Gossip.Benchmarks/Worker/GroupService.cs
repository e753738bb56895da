using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// Nodes with a backlog in this process. It uses only the public API of release 0.6.0, and only
/// framework types in its signatures, so that it can also run on another build.
/// </summary>
public sealed class GroupService : IAsyncDisposable
{
    private const string Topic = "orders";
    private const int Publishers = 256;

    private readonly List<GossipNode> _nodes = [];
    private int _published;

    public async Task StartAsync(string folder, int nodes)
    {
        while (_nodes.Count < nodes)
        {
            var options = new GossipOptions
            {
                DataDirectory = Path.Combine(folder, $"node{_nodes.Count}"),
                Listen = "127.0.0.1:0",
                Bootstrap = [.. _nodes.Select(node => node.Address!)],
                Topics = [new(Topic)],
                Cluster = false,
            };
            _nodes.Add(await GossipNode.StartAsync(
                options, NullLoggerFactory.Instance, TimeProvider.System, default));
        }
    }

    /// <summary>Publishes until all nodes have so many messages, with so many keys or none.
    /// </summary>
    public async Task FillAsync(int total, int size, int keys)
    {
        var payload = new byte[size];
        await Parallel.ForAsync(
            _published,
            total,
            new ParallelOptions { MaxDegreeOfParallelism = Publishers },
            (number, stop) => new(_nodes[0].PublishAsync(
                Topic,
                payload,
                new PublishOptions { PartitionKey = keys == 0 ? null : $"key-{number % keys}" },
                stop)));
        _published = total;
        await NodeCluster.UntilAsync(
            async () => (await Task.WhenAll(_nodes.Select(node => node.TopicsAsync(default))))
                .All(topics => topics.Sum(topic => topic.Statistics.Payloads) >= total),
            TimeSpan.FromMinutes(10),
            "The backlog was not replicated.");
    }

    /// <summary>Starts a worker on each node.</summary>
    public async Task<IAsyncDisposable[]> JoinAsync(string group, Func<Task> handle) =>
        await Task.WhenAll(_nodes.Select(node => node.Groups.JoinAsync<ReadOnlyMemory<byte>>(
            Topic, group, (_, _) => handle(), new() { JoinTimeout = TimeSpan.Zero })));

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
}
