using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using NATS.Client.JetStream;
using NATS.Client.KeyValueStore;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures puts and gets of latest values beside NATS's key-value store with three replicas, and
/// then runs <see cref="LatestSize"/> for the traffic of a new node.
/// </summary>
internal sealed class LatestRates : ICase
{
    private const int DefaultCallers = 32;

    /// <summary>A prime, so that a caller visits all keys in an order that defeats caches.
    /// </summary>
    private const int KeyStride = 7919;

    private static readonly TimeProvider Time = TimeProvider.System;

    public async Task RunAsync(Settings settings, Report report)
    {
        await CompareAsync(settings, report);
        if (settings.WritesPerKey > 0)
        {
            await new LatestSize("latest").RunAsync(settings, report);
        }
    }

    private static async Task CompareAsync(Settings settings, Report report)
    {
        using var processes = new NodeCluster(settings);
        await using var cluster = new LatestCluster(settings, processes.Folder);
        var value = RandomNumberGenerator.GetBytes(settings.Size);
        var nats = settings.Against.Contains("jetstream")
            ? await MeasureNatsAsync(settings, cluster.Keys, value)
            : null;

        await cluster.StartAsync();
        await cluster.PutAllAsync();
        var values = cluster.Values[0];
        var onePeer = new PublishOptions { Acks = Acks.Peers(1) };
        await AddRowAsync("gets", nats?.Gets, async key =>
            _ = await values.GetAsync(key) ?? throw new BenchmarkException($"{key} is missing."));
        await AddRowAsync(
            "puts-peer", nats?.Puts, key => new(values.PutAsync(key, value, onePeer)));
        await AddRowAsync("puts", nats?.Puts, key => new(values.PutAsync(key, value)));

        async Task AddRowAsync(string figure, double? other, Func<string, ValueTask> call)
        {
            var rate = await MeasureAsync(settings, cluster.Keys, call);
            report.Add(new()
            {
                ["case"] = "latest",
                ["figure"] = figure,
                ["keys"] = cluster.Keys.Length,
                ["gossip_per_second"] = rate,
                ["nats_per_second"] = other,
                ["ratio"] = other > 0 ? Math.Round(rate / other.Value, 2) : null,
            });
        }
    }

    private static async Task<Rates> MeasureNatsAsync(
        Settings settings, string[] keys, byte[] value)
    {
        using var processes = new NodeCluster(settings);
        var servers = await Brokers.NatsAsync(processes, 3);
        await using var first = NatsWorker.Connect(servers[0]);

        // This waits until the servers can place three replicas.
        await JetStreamWorker.CreateStreamAsync(new(first), servers.Length);
        var created = await new NatsKVContext(new NatsJSContext(first)).CreateStoreAsync(
            new NatsKVConfig(LatestCluster.Topic) { NumberOfReplicas = servers.Length });

        // A client of the leader saves a hop, which is the best case for NATS.
        var leader = (await created.GetStatusAsync()).Info.Cluster!.Leader!;
        await using var connection = NatsWorker.Connect(servers[leader[^1] - '0']);
        var store = await new NatsKVContext(new NatsJSContext(connection))
            .GetStoreAsync(LatestCluster.Topic);
        await Parallel.ForEachAsync(
            keys, new ParallelOptions { MaxDegreeOfParallelism = 256 },
            async (key, stop) => await store.PutAsync(key, value, cancellationToken: stop));
        return new(
            await MeasureAsync(settings, keys, async key => await store.PutAsync(key, value)),
            await MeasureAsync(
                settings, keys, async key => await store.GetEntryAsync<byte[]>(key)));
    }

    private static async Task<double> MeasureAsync(
        Settings settings, string[] keys, Func<string, ValueTask> call)
    {
        var callers = settings.Concurrency ?? DefaultCallers;
        await RunForAsync(settings.WarmUpSeconds);
        return await RunForAsync(settings.Seconds);

        async Task<double> RunForAsync(double seconds)
        {
            var started = Time.GetTimestamp();
            var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
            {
                var calls = 0L;
                for (; Time.GetElapsedTime(started).TotalSeconds < seconds; calls++)
                {
                    // Calls that complete at once would otherwise starve the thread pool.
                    if (calls % 1024 == 0)
                    {
                        await Task.Yield();
                    }

                    await call(keys[((calls * callers) + caller) * KeyStride % keys.Length]);
                }

                return calls;
            }));
            return Math.Round(counts.Sum() / Time.GetElapsedTime(started).TotalSeconds);
        }
    }

    private sealed record Rates(double Puts, double Gets);
}
