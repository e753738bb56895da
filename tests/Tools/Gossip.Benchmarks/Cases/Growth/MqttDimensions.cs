using Gossip.Actors;
using Gossip.Benchmarks.Cluster;
using Gossip.Mqtt;
using Gossip.Tests;

namespace Gossip.Benchmarks.Cases;

/// <summary>The dimensions of MQTT. Both nodes have a listener, and clients use the first.
/// </summary>
internal sealed class MqttDimensions(GrowthRun run) : IAsyncDisposable
{
    private readonly List<PlainMqttClient> _clients = [];
    private MqttListener _listener = null!;
    private MqttListener _peerListener = null!;
    private int _received;
    private int _expected;

    /// <summary>Each client has a persistent session with one subscription.</summary>
    public static async Task ClientsAsync(GrowthRun run)
    {
        await using var mqtt = await StartAsync(run);
        var publisher = await mqtt.ConnectAsync(mqtt.Add("publisher"));
        PlainMqttClient[] devices =
            [.. Enumerable.Range(0, run.Count).Select(i => mqtt.Add($"d{i}", isPersistent: true))];
        await run.ConcurrentlyAsync("create", async i =>
        {
            await mqtt.ConnectAsync(devices[i]);
            await devices[i].SubscribeAsync($"devices/{i}/#");
        });
        await run.StepAsync("use", () => mqtt.DeliverAsync(PublishAsync));
        await run.IdleAsync();
        await run.StepAsync("resume", async () =>
        {
            Array.ForEach(devices, device => device.Drop());
            await run.ForEachAsync(i => devices[i].Closed);
            await run.ForEachAsync(PublishAsync);
            await mqtt.DeliverAsync(i => mqtt.ConnectAsync(devices[i]));
        });
        await run.StepAsync("restart", async () =>
        {
            await mqtt.RestartAsync();
            await run.ForEachAsync(i => mqtt.ConnectAsync(devices[i]));
        });
        await run.ConcurrentlyAsync("remove", i => mqtt._listener.DeleteSessionAsync($"d{i}"));

        Task PublishAsync(int i) => publisher.PublishAsync($"devices/{i}/command", [1]);
    }

    /// <summary>One client with a clean session has them all, and then a persistent one.</summary>
    public static async Task SubscriptionsAsync(GrowthRun run)
    {
        await using var mqtt = await StartAsync(run);
        var publisher = await mqtt.ConnectAsync(mqtt.Add("publisher"));
        var client = await mqtt.ConnectAsync(mqtt.Add("clean"));
        await run.OneByOneAsync("create", SubscribeAsync);
        await run.StepAsync(
            "use", () => mqtt.DeliverAsync(i => publisher.PublishAsync($"live/{i}/x", [1])));
        await run.OneByOneAsync("remove", UnsubscribeAsync);

        client = await mqtt.ConnectAsync(mqtt.Add("persistent", isPersistent: true));
        await run.StepAsync("create-persistent", () => AtOnceAsync(SubscribeAsync));
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await mqtt.RestartAsync();
            await mqtt.ConnectAsync(client);
        });
        await run.OneByOneAsync("repeat-persistent", SubscribeAsync);
        await run.StepAsync("remove-persistent", () => AtOnceAsync(UnsubscribeAsync));
        await run.OneByOneAsync("create-persistent-one-by-one", SubscribeAsync);

        Task SubscribeAsync(int i) => client.SubscribeAsync($"live/{i}/#");

        Task UnsubscribeAsync(int i) => client.UnsubscribeAsync($"live/{i}/#");

        Task AtOnceAsync(Func<int, Task> request) =>
            Task.WhenAll(Enumerable.Range(0, run.Count).Select(request));
    }

    /// <summary>The names differ in their first level, which the filters leave open.</summary>
    public static async Task RetainedAsync(GrowthRun run)
    {
        await using var mqtt = await StartAsync(run);
        var client = await mqtt.ConnectAsync(mqtt.Add("client"));
        await run.ConcurrentlyAsync("create", i => RetainAsync(i, [1]));
        await run.StepAsync("use", () => mqtt.DeliverAsync(async i =>
        {
            await client.SubscribeAsync($"+/id-{i}/#");
            await client.UnsubscribeAsync($"+/id-{i}/#");
        }));
        await run.IdleAsync();
        await run.StepAsync("restart", async () =>
        {
            await mqtt.RestartAsync();
            await mqtt.ConnectAsync(client);
        });
        await run.StepAsync("list", () => mqtt.ReceiveAsync(() => client.SubscribeAsync("#")));
        await client.UnsubscribeAsync("#");
        await run.ConcurrentlyAsync("remove", i => RetainAsync(i, []));

        Task RetainAsync(int i, byte[] payload) =>
            client.PublishAsync($"{i}/id-{i}/state", payload, retain: true);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _listener.DisposeAsync();
        await _peerListener.DisposeAsync();
    }

    private static async Task<MqttDimensions> StartAsync(GrowthRun run)
    {
        await run.StartWithPeerAsync();
        var listeners = await Task.WhenAll(ListenAsync(run.Node), ListenAsync(run.Peer));
        return new(run) { _listener = listeners[0], _peerListener = listeners[1] };
    }

    private static Task<MqttListener> ListenAsync(GossipNode node) => MqttListener.StartAsync(
        node, new() { Listen = [NodeCluster.AnyPort], MaxSubscriptions = 10_000 });

    private PlainMqttClient Add(string id, bool isPersistent = false)
    {
        _clients.Add(new(id)
        {
            IsPersistent = isPersistent,
            OnMessage = _ => Interlocked.Increment(ref _received),
        });
        return _clients[^1];
    }

    private async Task<PlainMqttClient> ConnectAsync(PlainMqttClient client)
    {
        await client.Closed;
        return await client.TryConnectAsync(_listener.Addresses[0])
            ? client
            : throw new BenchmarkException("The listener refused a client.");
    }

    /// <summary>Does work that leads to one message for each thing.</summary>
    private Task DeliverAsync(Func<int, Task> work) => ReceiveAsync(() => run.ForEachAsync(work));

    private async Task ReceiveAsync(Func<Task> work)
    {
        _expected += run.Count;
        await work();
        await GrowthRun.UntilAsync(
            () => Volatile.Read(ref _received) >= _expected, "A message was not delivered.");
    }

    private async Task RestartAsync()
    {
        await _listener.DisposeAsync();
        await run.RestartAsync();
        _listener = await ListenAsync(run.Node);
    }
}
