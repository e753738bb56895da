using System.Diagnostics;
using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Mqtt;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet;
using MQTTnet.Protocol;

namespace Gossip.Benchmarks.Worker;

/// <summary>
/// The instances of a shared database in this process. It uses only the public API of release
/// 0.5.0, and only framework types in its signatures, so that it can also run on another build.
/// </summary>
public sealed class SeatService : IAsyncDisposable
{
    private const string Topic = "orders";
    private const string Group = "workers";

    private static readonly byte[] Payload = new byte[256];

    private readonly List<GossipNode> _nodes = [];
    private MqttListener? _listener;
    private IMqttClient? _device;

    public async Task StartAsync(string database, int topics, int instances)
    {
        var names = Enumerable.Range(1, topics - 1).Select(number => $"idle-{number}");
        var options = new GossipOptions
        {
            SharedDatabase = database,
            Listen = "127.0.0.1:0",
            Topics = [new(Topic), .. names.Select(name => new Actors.Protocol.TopicName(name))],
        };
        while (_nodes.Count < instances)
        {
            _nodes.Add(await GossipNode.StartAsync(
                options, NullLoggerFactory.Instance, TimeProvider.System));
        }

        foreach (var node in _nodes)
        {
            while (node.Status().PeersConnected < instances - 1
                || !(await node.CheckAsync()).IsEmpty)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System);
            }
        }
    }

    /// <summary>Returns the acknowledged messages a second.</summary>
    /// <param name="callers">They are spread over the instances, and each has its own key.</param>
    /// <param name="instances">How many instances publish.</param>
    /// <param name="hasKey">Whether the messages have a partition key.</param>
    /// <param name="seconds">How long they publish.</param>
    public Task<double> PublishAsync(int callers, int instances, bool hasKey, double seconds) =>
        MeasureAsync(callers, seconds, caller => _nodes[caller % instances].PublishAsync(
            Topic, Payload, hasKey ? new() { PartitionKey = $"key-{caller}" } : null));

    /// <summary>The same for one MQTT client with several messages of QoS 1 in flight.</summary>
    public async Task<double> PublishByMqttAsync(int inFlight, double seconds)
    {
        var device = _device ??= await ConnectDeviceAsync();
        var message = new MqttApplicationMessageBuilder().WithTopic("devices/1")
            .WithPayload(Payload).WithQualityOfServiceLevel(MqttQualityOfServiceLevel.AtLeastOnce)
            .Build();
        return await MeasureAsync(inFlight, seconds, _ => device.PublishAsync(message));
    }

    /// <summary>Makes each instance a worker of one consumer group.</summary>
    public Task JoinGroupAsync() => Task.WhenAll(_nodes.Select(node => node.Groups
        .JoinAsync<ReadOnlyMemory<byte>>(Topic, Group, (_, _) => Task.CompletedTask)));

    /// <summary>The instances publish in turn. It returns when the group has handled all.</summary>
    public async Task PublishAndHandleAsync(int count, int bytes, double perSecond)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1 / perSecond));
        for (var i = 0; i < count && await timer.WaitForNextTickAsync(); i++)
        {
            var payload = RandomNumberGenerator.GetBytes(bytes);
            await _nodes[i % _nodes.Count].PublishAsync(Topic, payload);
        }

        await _nodes[0].Groups.WaitUntilIdleAsync(Topic, Group);
    }

    public async ValueTask DisposeAsync()
    {
        _device?.Dispose();
        await (_listener?.DisposeAsync() ?? ValueTask.CompletedTask);
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    private static async Task<double> MeasureAsync(
        int callers, double seconds, Func<int, Task> call)
    {
        var watch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(RepeatAsync));
        return counts.Sum() / watch.Elapsed.TotalSeconds;

        async Task<int> RepeatAsync(int caller)
        {
            var count = 0;
            for (; watch.Elapsed.TotalSeconds < seconds; count++)
            {
                await call(caller);
            }

            return count;
        }
    }

    private async Task<IMqttClient> ConnectDeviceAsync()
    {
        _listener = await MqttListener.StartAsync(_nodes[0], new() { Listen = ["127.0.0.1:0"] });
        var device = new MqttClientFactory().CreateMqttClient();
        await device.ConnectAsync(new MqttClientOptionsBuilder()
            .WithTcpServer("127.0.0.1", _listener.Addresses[0].Port).Build());
        return device;
    }
}
