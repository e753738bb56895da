using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Microsoft.Extensions.Logging.Abstractions;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures how fast a consumer group works off a backlog, and how much memory it needs for that
/// and for ten times as much. A JetStream pull consumer with explicit acknowledgements then gets
/// the same backlog. All workers run in this process, and their handlers only count.
/// </summary>
internal sealed class ConsumerGroupRate : ICase
{
    private const int Backlog = 100_000;
    private const int Publishers = 256;
    private const string Topic = "orders";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    public async Task RunAsync(Settings settings, Report report)
    {
        var (count, payload) = (settings.Count ?? Backlog, new byte[settings.Size]);
        using var cluster = new NodeCluster(settings);
        await MeasureGossipAsync(cluster, settings, count, payload, report);
        if (settings.Against.Contains("jetstream"))
        {
            await MeasureJetStreamAsync(cluster, settings, count, payload, report);
        }
    }

    private static async Task MeasureGossipAsync(
        NodeCluster cluster, Settings settings, int count, byte[] payload, Report report)
    {
        var nodes = new List<GossipNode>();
        try
        {
            while (nodes.Count < settings.Nodes)
            {
                var options = new GossipOptions
                {
                    DataDirectory = Path.Combine(cluster.Folder, $"node{nodes.Count}"),
                    Listen = "127.0.0.1:0",
                    Bootstrap = [.. nodes.Select(node => node.Address!)],
                    Topics = [new(Topic)],
                    Cluster = false,
                };
                nodes.Add(await GossipNode.StartAsync(
                    options, NullLoggerFactory.Instance, TimeProvider.System, default));
            }

            foreach (var (more, total) in new[] { (count, count), (9 * count, 10 * count) })
            {
                await PublishAsync(more, () => nodes[0].PublishAsync(Topic, payload));
                await NodeCluster.UntilAsync(
                    async () => (await Task.WhenAll(nodes.Select(n => n.TopicsAsync(default))))
                        .All(topics => topics.Sum(t => t.Statistics.Payloads) >= total),
                    Deadline,
                    "The backlog was not replicated.");
                for (var run = 0; run < settings.Repetitions; run++)
                {
                    await WorkOffAsync(nodes, $"group-{total}-{run}", total, report);
                }
            }
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    private static async Task WorkOffAsync(
        List<GossipNode> nodes, string group, int count, Report report)
    {
        var (before, tally) = (GC.GetTotalMemory(forceFullCollection: true), new Tally(count, []));
        var workers = await Task.WhenAll(nodes.Select(node =>
            node.Groups.JoinAsync<ReadOnlyMemory<byte>>(
                Topic,
                group,
                (_, _) => tally.Add(),
                new() { JoinTimeout = TimeSpan.Zero })));
        await tally.Half.Task.WaitAsync(Deadline);
        GC.Collect();
        var bytes = GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes - before;
        var taken = await tally.Done.Task.WaitAsync(Deadline);
        await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
        Add(report, "gossip", tally, taken, bytes);
    }

    private static async Task MeasureJetStreamAsync(
        NodeCluster cluster, Settings settings, int count, byte[] payload, Report report)
    {
        var servers = await Brokers.NatsAsync(cluster, 3);
        var connections = servers.Select(NatsWorker.Connect).ToArray();
        var clients = connections.Select(connection => new NatsJSContext(connection)).ToArray();
        await JetStreamWorker.CreateStreamAsync(clients[0], servers.Length);
        await PublishAsync(count, async () =>
            (await clients[0].PublishAsync(NatsWorker.Subject, payload)).EnsureSuccess());
        for (var run = 0; run < settings.Repetitions; run++)
        {
            // Without a limit on unacknowledged messages, which would slow it down.
            var config = new ConsumerConfig($"group-{run}") { MaxAckPending = -1 };
            await clients[0].CreateOrUpdateConsumerAsync(NatsWorker.Subject, config);
            using var stop = new CancellationTokenSource();
            var tally = new Tally(count, cluster.Processes);
            var workers = Task.WhenAll(clients.Select(async client =>
            {
                var consumer = await client.GetConsumerAsync(NatsWorker.Subject, config.Name!);
                await foreach (var message in
                    consumer.ConsumeAsync<byte[]>(cancellationToken: stop.Token))
                {
                    await tally.Add();
                    await message.AckAsync();
                }
            }));
            Add(report, "jetstream", tally, await tally.Done.Task.WaitAsync(Deadline), null);
            await stop.CancelAsync();
            await workers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.WhenAll(connections.Select(connection => connection.DisposeAsync().AsTask()));
    }

    private static Task PublishAsync(int count, Func<Task> publish) => Parallel.ForAsync(
        0,
        count,
        new ParallelOptions { MaxDegreeOfParallelism = Publishers },
        (_, _) => new(publish()));

    private static void Add(
        Report report, string system, Tally tally, Taken taken, long? memoryBytes) =>
        report.Add(new()
        {
            ["case"] = "groups",
            ["system"] = system,
            ["backlog"] = tally.Expected,
            ["messages_per_second"] = Math.Round(tally.Expected / taken.Seconds),
            ["cpu_microseconds"] = Math.Round(taken.CpuSeconds * 1e6 / tally.Expected, 1),
            ["share_of_others"] = Math.Round(taken.ShareOfOthers, 2),
            ["duplicates"] = tally.Handled - tally.Expected,
            ["memory_bytes"] = memoryBytes,
        });

    /// <summary>Counts messages, and measures what is used from its creation to the last.</summary>
    private sealed class Tally(int expected, IEnumerable<int> servers)
    {
        private readonly Usage _usage =
            new(servers.Append(Environment.ProcessId), TimeProvider.System);

        private int _handled;

        public int Expected => expected;

        public int Handled => _handled;

        public TaskCompletionSource Half { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<Taken> Done { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Add()
        {
            var handled = Interlocked.Increment(ref _handled);
            if (handled == (expected + 1) / 2)
            {
                Half.SetResult();
            }

            if (handled == expected)
            {
                Done.SetResult(_usage.Stop());
            }

            return Task.CompletedTask;
        }
    }
}
