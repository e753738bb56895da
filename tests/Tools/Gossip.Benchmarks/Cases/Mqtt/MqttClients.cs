using Gossip.Benchmarks.Cluster;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>The MQTT clients of one measurement.</summary>
internal sealed class MqttClients : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    /// <summary>More would overflow Mosquitto's queue of unaccepted connections.</summary>
    private static readonly ParallelOptions Connecting = new() { MaxDegreeOfParallelism = 100 };

    private readonly List<PlainMqttClient> _all = [];

    public Task<PlainMqttClient[]> AddPublishersAsync(Uri server, int count) =>
        AddAsync(server, count, i => new($"publisher-{i}"));

    /// <summary>Connects clients with persistent sessions, and subscribes each.</summary>
    public async Task<PlainMqttClient[]> AddSubscribersAsync(
        Uri server, int count, Func<int, string> filterOf, Action<ReadOnlySpan<byte>> receive)
    {
        var clients = await AddAsync(
            server, count,
            i => new($"subscriber-{i}") { IsPersistent = true, OnMessage = receive });
        await Task.WhenAll(clients.Select((client, i) => client.SubscribeAsync(filterOf(i))))
            .WaitAsync(Deadline);
        return clients;
    }

    public void Dispose() => _all.ForEach(client => client.Dispose());

    private async Task<PlainMqttClient[]> AddAsync(
        Uri server, int count, Func<int, PlainMqttClient> create)
    {
        PlainMqttClient[] clients = [.. Enumerable.Range(0, count).Select(create)];
        _all.AddRange(clients);
        await Parallel.ForEachAsync(clients, Connecting, async (client, stop) =>
        {
            if (!await client.TryConnectAsync(server).WaitAsync(Deadline, stop))
            {
                throw new BenchmarkException($"A client could not connect to {server}.");
            }
        });
        return clients;
    }
}
