using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Access;
using Gossip.Mqtt.Transport;
using Gossip.TestKit;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>Real nodes, each with a listener on a free loopback port, and their clients.</summary>
internal sealed class Brokers(TestCluster cluster, MqttOptions options, ILoggerFactory logs)
    : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);

    public static readonly MqttOptions Defaults = new()
    {
        Listen = ["127.0.0.1:0"],
        StartTimeout = TimeSpan.Zero,
        ConnectTimeout = TimeSpan.FromMinutes(5),
        HandoverTimeout = Patience,
    };

    private readonly Dictionary<int, MqttListener> _listeners = [];
    private readonly List<RawClient> _clients = [];

    public TestCluster Cluster => cluster;

    public MqttListener this[int node] => _listeners[node];

    public static async Task<Brokers> StartAsync(
        int nodes, MqttOptions? options = null, GossipRetentionOptions? retention = null,
        ILoggerFactory? logs = null, GossipLimitOptions? sizes = null)
    {
        logs ??= NullLoggerFactory.Instance;
        var cluster = await TestCluster.StartAsync(nodes, null, new()
        {
            Topics = ["mqtt", "mqtt.clients"],
            LoggerFactory = logs,
            ConfigureNode = (_, node) => node with
            {
                Retention = retention ?? node.Retention,
                Sizes = sizes ?? node.Sizes,
            },
        });
        var brokers = new Brokers(cluster, options ?? Defaults, logs);
        await brokers.WaitForPeersAsync(nodes - 1);
        for (var node = 0; node < nodes; node++)
        {
            await brokers.StartListenerAsync(node);
        }

        return brokers;
    }

    public static Task UntilAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        UntilAsync(() => Task.FromResult(condition()), text);

    public static async Task UntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        var start = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            Assert.True(TimeProvider.System.GetElapsedTime(start) < Patience, text);
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
        }
    }

    public async Task StartListenerAsync(
        int node, MqttOptions? own = null, TimeProvider? time = null)
    {
        // A busy machine can pause the process just after a partition. The listener would then hold
        // all input while it waits for its lost peer, here for as long as the test waits for it.
        own ??= options;
        if (cluster.Nodes.Count > 1 && own.HandoverTimeout >= Patience && own.FindLastPause is null)
        {
            own = own with { FindLastPause = () => null };
        }

        // Many clients close before CONNACK, after which the system no longer knows their user.
        own = own with { AllowAnonymous = own.AllowAnonymous || AdmitsOnlyOwnUser(own) };
        _listeners[node] = await MqttListener.StartAsync(cluster[node].Node, own, logs, time);

        static bool AdmitsOnlyOwnUser(MqttOptions mqtt) => mqtt.Authenticate is null
            && mqtt.Listen.All(text => ListenAddress.TryParse(text) is { IsLoopback: true } at
                && AddressAccess.Of(at, mqtt)
                    is { AllowsAnonymous: null, NeedsCertificate: false });
    }

    /// <summary>Makes a node without a listener look like one that never answers, or ends that.
    /// </summary>
    public async Task AnnounceMuteListenerAsync(int node, bool isServing = true)
    {
        var records = await cluster[node].Node.OpenLatestAsync("mqtt.clients");
        await records.PutAsync(
            $"node/{cluster[node].Node.Did}", isServing ? "2a"u8.ToArray() : []);
        await cluster.WaitForConvergenceAsync();
    }

    public Task PartitionAsync()
    {
        cluster.Partition(0);
        return WaitForPeersAsync(0);
    }

    public async Task HealAsync()
    {
        cluster.Heal();
        await WaitForPeersAsync(cluster.Nodes.Count - 1);
        await cluster.WaitForConvergenceAsync();
    }

    /// <summary>Stops a node so that the others get nothing of its shutdown.</summary>
    public async Task CrashAsync(int node)
    {
        cluster.Partition(node);
        await this[node].DisposeAsync();
        await cluster[node].StopAsync();
    }

    public async Task<RawClient> OpenAsync(int node, bool isVersion5 = true)
    {
        _clients.Add(await RawClient.OpenAsync(this[node].Addresses[0], isVersion5));
        return _clients[^1];
    }

    /// <summary>Connects with a persistent session, unless the packet is changed.</summary>
    public async Task<RawClient> ConnectAsync(
        int node, string id, Action<MqttConnectPacket>? change = null, bool isVersion5 = true)
    {
        var client = await OpenAsync(node, isVersion5);
        var connect = new MqttConnectPacket { ClientId = id, SessionExpiryInterval = 3600 };
        change?.Invoke(connect);
        await client.SendAsync(connect);
        client.ConnAck = await client.ExpectAsync<MqttConnAckPacket>();
        return client;
    }

    public async Task<RawClient> SubscriberAsync(int node, string id, string filter, int qos = 1)
    {
        var client = await ConnectAsync(node, id);
        Assert.Equal(qos, await client.SubscribeAsync(filter, qos));
        return client;
    }

    /// <summary>Publishes with QoS 1 on a connection of its own.</summary>
    public async Task PublishAsync(int node, string name, string text, bool retain = false)
    {
        var client = await ConnectAsync(node, "once", connect => connect.SessionExpiryInterval = 0);
        await client.PublishAsync(name, text, retain);
        await client.DisconnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await Task.WhenAll(_listeners.Values.Select(listener => listener.DisposeAsync().AsTask()));
        await cluster.DisposeAsync();
        Assert.DoesNotContain(
            "unspecified-error", _listeners.Values.SelectMany(l => l.Status().Refusals.Keys));
    }

    private Task WaitForPeersAsync(int count) => UntilAsync(() => cluster.Nodes.All(node =>
        node.Node.ConnectedPeersOf("mqtt").Count == count
        && node.Node.ConnectedPeersOf("mqtt.clients").Count == count));
}
