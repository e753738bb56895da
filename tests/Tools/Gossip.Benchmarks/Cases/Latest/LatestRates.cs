using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Etcdserverpb;
using Google.Protobuf;
using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using NATS.Client.JetStream;
using NATS.Client.KeyValueStore;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures puts and gets of latest values beside NATS's key-value store and etcd, with three
/// replicas each, and then runs <see cref="LatestSize"/> for the traffic of a new node.
/// </summary>
internal sealed class LatestRates : ICase
{
    private const int DefaultCallers = 32;

    /// <summary>A prime, so that a caller visits all keys in an order that defeats caches.
    /// </summary>
    private const int KeyStride = 7919;

    /// <summary>The most operations that etcd accepts in a transaction by default.</summary>
    private const int EtcdTransactionPuts = 128;

    private static readonly TimeProvider Time = TimeProvider.System;

    public async Task RunAsync(Settings settings, Report report)
    {
        FlushDelay.Start(settings.FlushDelay);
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
        var etcd = settings.Against.Contains("etcd")
            ? await MeasureEtcdAsync(settings, cluster.Keys, value)
            : null;

        await cluster.StartAsync();
        await cluster.PutAllAsync();
        var values = cluster.Values[0];
        var onePeer = new PublishOptions { Acks = Acks.Peers(1) };
        var gets = await MeasureRowAsync("gets", nats?.Gets, etcd?.Gets, async key =>
            _ = await values.GetAsync(key) ?? throw new BenchmarkException($"{key} is missing."));
        gets["etcd_linearizable_per_second"] = etcd?.LinearizableGets;
        report.Add(gets);
        report.Add(await MeasureRowAsync(
            "puts-peer", nats?.Puts, etcd?.Puts, key => new(values.PutAsync(key, value, onePeer))));

        // No put of etcd is confirmed by one disk alone.
        report.Add(await MeasureRowAsync(
            "puts", nats?.Puts, null, key => new(values.PutAsync(key, value))));

        async Task<JsonObject> MeasureRowAsync(
            string figure, double? natsRate, double? etcdRate, Func<string, ValueTask> call)
        {
            var rate = await MeasureAsync(settings, cluster.Keys, call);
            FlushDelay.CheckReaches([Environment.ProcessId], settings.FlushDelay);
            return new()
            {
                ["case"] = "latest",
                ["figure"] = figure,
                ["keys"] = cluster.Keys.Length,
                ["flush_delay_ms"] = settings.FlushDelay.TotalMilliseconds,
                ["gossip_per_second"] = rate,
                ["nats_per_second"] = natsRate,
                ["ratio"] = Ratio(rate, natsRate),
                ["etcd_per_second"] = etcdRate,
                ["etcd_ratio"] = Ratio(rate, etcdRate),
            };
        }
    }

    private static double? Ratio(double ours, double? other) =>
        other > 0 ? Math.Round(ours / other.Value, 2) : null;

    private static async Task<Rates> MeasureEtcdAsync(
        Settings settings, string[] keys, byte[] value)
    {
        using var processes = new NodeCluster(settings);
        using var client = await EtcdServers.StartAsync(processes);
        var bytes = ByteString.CopyFrom(value);
        foreach (var some in keys.Chunk(EtcdTransactionPuts))
        {
            var puts = some.Select(key => new RequestOp { RequestPut = PutOf(key) });
            await client.TransactionAsync(new TxnRequest { Success = { puts } });
        }

        FlushDelay.CheckReaches(processes.Processes, settings.FlushDelay);
        return new(
            await MeasureAsync(settings, keys, async key => await client.PutAsync(PutOf(key))),
            await MeasureAsync(settings, keys, key => GetAsync(key, isSerializable: true)),
            await MeasureAsync(settings, keys, key => GetAsync(key, isSerializable: false)));

        PutRequest PutOf(string key) => new() { Key = ByteString.CopyFromUtf8(key), Value = bytes };

        async ValueTask GetAsync(string key, bool isSerializable)
        {
            var found = await client.GetAsync(new RangeRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                Serializable = isSerializable,
            });
            if (found.Count != 1)
            {
                throw new BenchmarkException($"{key} is missing in etcd.");
            }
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

    /// <summary>Plain gets read one server's copy, and linearizable ones consult a majority.
    /// </summary>
    private sealed record Rates(double Puts, double Gets, double? LinearizableGets = null);
}
