using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Peers;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>
/// Measures the memory of a node with many persistent MQTT clients. It then kills the node, and
/// measures the time that the clients need to resume at a second one, while publishing continues.
/// </summary>
internal sealed class MqttSessions : ICase
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<long, bool> _undelivered = new();
    private long _published;
    private long _duplicates;
    private int _interruptions;

    public async Task RunAsync(Settings settings, Report report)
    {
        var count = settings.Clients ?? 10_000;
        using var cluster = new NodeCluster(settings);
        using var clients = new MqttClients();

        // With the default, the node that is killed could acknowledge a session that has no copy.
        var addresses = await Brokers.GossipMqttAsync(
            cluster, 2, firstNodeSettings: "gossip.mqtt { acks = always, connect-timeout = 1 m }");
        var victim = cluster.Servers[0];
        await Task.Delay(TimeSpan.FromSeconds(settings.WarmUpSeconds), TimeProvider.System);
        long[] idle = [.. cluster.Processes.Select(Machine.MemoryBytes)];

        var watch = Stopwatch.StartNew();
        var devices = await clients.AddSubscribersAsync(
            addresses[0], count, i => $"devices/{i}", Receive);
        var connectSeconds = watch.Elapsed.TotalSeconds;
        var publishers = await clients.AddPublishersAsync(addresses[1], 1);
        using var ticks = new PeriodicTimer(Tick);
        var publishing = PublishAsync(publishers[0], count, settings.Size, ticks);
        var usage = new Usage([victim.Id], TimeProvider.System);
        await Task.Delay(TimeSpan.FromSeconds(settings.Seconds), TimeProvider.System);
        var taken = usage.Stop();
        var delivered = Interlocked.Read(ref _published) - _undelivered.Count;
        var peak = Machine.MemoryBytesMax(victim.Id);

        watch.Restart();
        await victim.KillAsync();
        await Task.WhenAll(devices.Select(device => ResumeAsync(device, addresses[1])))
            .WaitAsync(MqttClients.Deadline);
        var resumeSeconds = watch.Elapsed.TotalSeconds;
        await WaitForDeliveriesAsync([.. devices, .. publishers], addresses[1]);
        var catchUpSeconds = watch.Elapsed.TotalSeconds;
        ticks.Dispose();
        await publishing.WaitAsync(MqttClients.Deadline);
        await WaitForDeliveriesAsync([.. devices, .. publishers], addresses[1]);
        report.Add(new()
        {
            ["case"] = "mqtt-sessions",
            ["clients"] = count,
            ["connect_seconds"] = Math.Round(connectSeconds, 2),
            ["deliveries_per_second"] = Math.Round(delivered / taken.Seconds),
            ["cpu_percent"] = Math.Round(100 * taken.CpuSeconds / taken.Seconds),
            ["idle_memory_bytes"] = idle[0],
            ["added_memory_bytes"] = peak - idle[0],
            ["survivor_added_memory_bytes"] =
                Machine.MemoryBytesMax(cluster.Servers[1].Id) - idle[1],
            ["resume_seconds"] = Math.Round(resumeSeconds, 2),
            ["catch_up_seconds"] = Math.Round(catchUpSeconds, 2),
            ["duplicates"] = _duplicates,
            ["interruptions_after_resume"] = _interruptions,
        });
    }

    private static async Task ResumeAsync(PlainMqttClient device, Uri server)
    {
        await device.Closed;
        while (!await device.TryConnectAsync(server))
        {
            await Task.Delay(ReconnectDelay, TimeProvider.System);
        }

        if (device.IsPersistent && !device.HasResumed)
        {
            throw new BenchmarkException("The second node did not have a client's session.");
        }
    }

    /// <summary>Sends each device one message every ten seconds, until the ticks end.</summary>
    private async Task PublishAsync(
        PlainMqttClient publisher, int devices, int size, PeriodicTimer ticks)
    {
        var payload = RandomNumberGenerator.GetBytes(Math.Max(size, sizeof(long)));
        var watch = Stopwatch.StartNew();
        while (await ticks.WaitForNextTickAsync())
        {
            List<Task> answers = [];
            while (_published < watch.Elapsed.TotalSeconds * devices / 10 && answers.Count < 1000)
            {
                _undelivered[_published] = true;
                BitConverter.GetBytes(_published).CopyTo(payload, 0);
                answers.Add(publisher.PublishAsync($"devices/{_published % devices}", payload));
                Interlocked.Increment(ref _published);
            }

            await Task.WhenAll(answers);
        }
    }

    private void Receive(ReadOnlySpan<byte> payload)
    {
        if (!_undelivered.TryRemove(BitConverter.ToInt64(payload), out _))
        {
            Interlocked.Increment(ref _duplicates);
        }
    }

    /// <summary>
    /// Waits for all messages that have been published so far. An overloaded node may close a
    /// connection, and its client then connects again, as real clients do.
    /// </summary>
    private async Task WaitForDeliveriesAsync(PlainMqttClient[] clients, Uri server)
    {
        var end = Interlocked.Read(ref _published);
        var watch = Stopwatch.StartNew();
        while (_undelivered.Keys.Where(number => number < end).Order().ToArray()
            is [var first, ..] missing)
        {
            if (watch.Elapsed > MqttClients.Deadline)
            {
                throw new BenchmarkException(
                    $"{missing.Length} of {end} messages were never delivered, from number {first} "
                    + $"to {missing[^1]}. Clients were interrupted {_interruptions} times.");
            }

            var closed = Array.FindAll(clients, client => client.Closed.IsCompleted);
            _interruptions += closed.Length;
            await Task.WhenAll(closed.Select(client => ResumeAsync(client, server)))
                .WaitAsync(MqttClients.Deadline);
            await Task.Delay(PollInterval, TimeProvider.System);
        }
    }
}
