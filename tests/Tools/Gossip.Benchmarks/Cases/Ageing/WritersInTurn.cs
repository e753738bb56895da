using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures the catch-up on a topic in which each entry depends on one of another log, and on the
/// same messages in one log.
/// </summary>
internal static class WritersInTurn
{
    /// <summary>Returns the CPU time of the new node for each topic, in milliseconds.</summary>
    public static async Task<(double One, double Three)> MeasureAsync(
        Settings settings, int messages) =>
        (await MeasureAsync(settings, messages, 1), await MeasureAsync(settings, messages, 3));

    private static async Task<double> MeasureAsync(Settings settings, int messages, int writers)
    {
        using var cluster = new NodeCluster(settings);
        using var newcomer = new Newcomer(cluster.Folder);
        var nodes = new List<GossipNode>();
        try
        {
            while (nodes.Count < writers)
            {
                nodes.Add(await StartAsync(nodes));
            }

            for (var number = 1; number <= messages; number++)
            {
                await nodes[number % writers]
                    .PublishAsync(NodeWorker.Topic, AgeingWorker.PayloadOf(number, settings.Size));
                var next = nodes[(number + 1) % writers];
                await next.SubscribeAsync(NodeWorker.Topic, after: Math.Max(0, number - writers))
                    .FirstAsync(delivered => delivered.Position == number);
            }

            return await newcomer.MeasureCatchUpAsync(nodes[0].Address!, messages);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    private static Task<GossipNode> StartAsync(List<GossipNode> others) => GossipNode.StartAsync(
        AgeingWorker.Options with
        {
            Listen = NodeCluster.AnyPort,
            Bootstrap = [.. others.Select(node => node.Address!)],
            Cluster = false,
        },
        NullLoggerFactory.Instance, TimeProvider.System);
}
