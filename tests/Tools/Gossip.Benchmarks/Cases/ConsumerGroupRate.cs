using System.Globalization;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Benchmarks.Worker;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures how fast a consumer group works off a backlog, and how much memory it needs for that
/// and for ten times as much. A JetStream pull consumer with explicit acknowledgements then gets
/// the same backlog. All workers run in this process, and their handlers only count. If another
/// build is given, the case compares the two builds instead.
/// </summary>
internal sealed class ConsumerGroupRate : ICase
{
    private const int Backlog = 100_000;
    private const int Publishers = 256;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    public async Task RunAsync(Settings settings, Report report)
    {
        var count = settings.Count ?? Backlog;
        if (settings.Builds is [var folder, ..])
        {
            var other = new OtherBuild(folder);
            foreach (var keys in settings.Only is [] ? ["0", "10000", "1"] : settings.Only)
            {
                await CompareAsync(
                    other, settings, count, int.Parse(keys, CultureInfo.InvariantCulture), report);
            }

            return;
        }

        using var cluster = new NodeCluster(settings);
        await MeasureGossipAsync(cluster, settings, count, report);
        if (settings.Against.Contains("jetstream"))
        {
            await MeasureJetStreamAsync(cluster, settings, count, new byte[settings.Size], report);
        }
    }

    private static async Task MeasureGossipAsync(
        NodeCluster cluster, Settings settings, int count, Report report)
    {
        await using var service = new GroupService();
        await service.StartAsync(cluster.Folder, settings.Nodes);
        foreach (var total in new[] { count, 10 * count })
        {
            await service.FillAsync(total, settings.Size, keys: 0);
            for (var run = 0; run < settings.Repetitions; run++)
            {
                var before = GC.GetTotalMemory(forceFullCollection: true);
                var tally = new Tally(total, []);
                var workers = await service.JoinAsync($"group-{total}-{run}", tally.Add);
                await tally.Half.Task.WaitAsync(Deadline);
                GC.Collect();
                var bytes = GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes - before;
                Add(report, "gossip", tally, await FinishAsync(tally, workers), bytes);
            }
        }
    }

    /// <summary>The builds work in pairs of runs, and take turns at being the first.</summary>
    private static async Task CompareAsync(
        OtherBuild other, Settings settings, int count, int keys, Report report)
    {
        using var cluster = new NodeCluster(settings);
        await using var present = new GroupService();
        await using var former = (IAsyncDisposable)other.Create(typeof(GroupService));
        dynamic[] services = [present, former];
        foreach (var (index, service) in services.Index())
        {
            await service.StartAsync(Path.Combine(cluster.Folder, $"build{index}"), settings.Nodes);
            await service.FillAsync(count, settings.Size, keys);
        }

        List<Taken[]> pairs = [];
        var began = TimeProvider.System.GetTimestamp();
        for (var run = 0; pairs.Count < Math.Max(1, settings.Repetitions); run++)
        {
            var elapsed = TimeProvider.System.GetElapsedTime(began);
            var pair = new Taken[2];
            foreach (var index in new[] { run % 2, 1 - (run % 2) })
            {
                GC.Collect();
                var tally = new Tally(count, []);
                IAsyncDisposable[] workers =
                    await services[index].JoinAsync($"group-{run}", new Func<Task>(tally.Add));
                pair[index] = await FinishAsync(tally, workers);
            }

            pairs.AddRange(elapsed.TotalSeconds >= settings.WarmUpSeconds ? [pair] : []);
        }

        report.Add(new()
        {
            ["case"] = "groups",
            ["keys"] = keys,
            ["messages_per_second"] = Math.Round(Median(pair => count / pair[0].Seconds)),
            ["other_per_second"] = Math.Round(Median(pair => count / pair[1].Seconds)),
            ["cpu_microseconds"] = Median(pair => pair[0].CpuSeconds * 1e6 / count),
            ["ratio"] = Median(pair => pair[1].Seconds / pair[0].Seconds),

            // The system counts CPU time in hundredths of a second.
            ["cpu_ratio"] = Median(pair => pair[0].CpuSeconds / Math.Max(0.01, pair[1].CpuSeconds)),
        });

        double Median(Func<Taken[], double> figure) =>
            Load.Percentile([.. pairs.Select(figure).Order()], 0.5);
    }

    private static async Task<Taken> FinishAsync(Tally tally, IAsyncDisposable[] workers)
    {
        var taken = await tally.Done.Task.WaitAsync(Deadline);
        await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
        return taken;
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
