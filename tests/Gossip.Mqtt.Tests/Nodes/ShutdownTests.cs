using System.Net.Sockets;
using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Transport;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>A host stops its node even if the listener has not finished stopping.</summary>
[Slow]
public sealed class ShutdownTests
{
    [Fact]
    public async Task Offline_queues_are_saved_without_waiting_for_the_connections()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var endpoints = new SlowEndpoints();
        var options = Brokers.Defaults with { CreateEndpoints = _ => endpoints };
        await QueueMessageAsync(brokers, options);
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");

        var stopping = brokers[0].DisposeAsync();

        try
        {
            await Brokers.UntilAsync(async () => await records.GetAsync("queue//s") is { } stored
                && OfflineQueueFormat.TryDecode(stored.Value) is { Messages.Count: 1 });
        }
        finally
        {
            endpoints.Closed.SetResult();
            await stopping;
        }
    }

    [Fact]
    public async Task A_queue_that_the_stopping_node_refuses_causes_no_warning_and_no_loss()
    {
        using var log = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: log);
        await QueueMessageAsync(brokers, Brokers.Defaults);

        brokers.Cluster[0].Node.BeginStop();
        await brokers[0].DisposeAsync();

        Assert.Empty(log.With("offline queue"));
        await brokers.Cluster[0].StopAsync();
        await brokers.Cluster[0].StartAsync();
        await brokers.StartListenerAsync(0);
        await (await brokers.ConnectAsync(0, "s")).ExpectTextsAsync("waited");
    }

    [Fact]
    public async Task A_session_that_the_stopping_node_refuses_causes_a_warning()
    {
        using var log = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: log);
        await brokers.SubscriberAsync(0, "s", "a");

        brokers.Cluster[0].Node.BeginStop();
        await brokers[0].DisposeAsync();

        Assert.NotEmpty(log.With("failed to end a session"));
    }

    [Fact]
    public async Task A_node_that_stops_first_closes_the_clients_and_leaves_no_pause_open()
    {
        var isPaused = false;
        var pause = new ProcessPause(DateTimeOffset.UnixEpoch, TimeSpan.FromHours(1));
        await using var brokers = await Brokers.StartAsync(
            1, Brokers.Defaults with { FindLastPause = () => isPaused ? pause : null });
        var client = await brokers.SubscriberAsync(0, "s", "a");

        await brokers.Cluster[0].StopAsync();
        isPaused = true;

        await client.ExpectDisconnectAsync(0x8B);
        await Brokers.UntilAsync(() => brokers[0].Parts.Pauses.Check() is null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_port_is_closed_before_the_clients_are(bool nodeStopsFirst)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var client = await brokers.SubscriberAsync(0, "s", "a");

        // This stands for a connection that is slow to save its session.
        var parts = brokers[0].Parts;
        var slow = parts.Clients.Add(new("", "slow"), new(parts.Context, null));
        var stopping =
            nodeStopsFirst ? brokers.Cluster[0].StopAsync() : brokers[0].DisposeAsync().AsTask();

        try
        {
            await client.ExpectDisconnectAsync(0x8B);
            await Assert.ThrowsAsync<SocketException>(() => brokers.OpenAsync(0));
        }
        finally
        {
            parts.Clients.Release(slow);
            await stopping;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_is_connecting_during_the_stop_gets_no_refusal(bool isVersion5)
    {
        await using var brokers = await Brokers.StartAsync(1);
        var late = await brokers.OpenAsync(0, isVersion5);

        // Connections are accepted in order, so the first one has been accepted too.
        await brokers.ConnectAsync(0, "next");
        await brokers[0].Parts.Clients.CloseAllAsync();

        await late.SendAsync(new MqttConnectPacket { ClientId = "late" });

        Assert.Null(await late.ReadAsync());
    }

    [Fact]
    public async Task A_listener_that_outlives_its_node_has_a_problem_but_logs_no_warning()
    {
        using var log = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: log);

        await brokers.Cluster[0].StopAsync();

        await Brokers.UntilAsync(() => brokers[0].Status().Problems is not []);
        Assert.Contains("its node has stopped", Assert.Single(brokers[0].Status().Problems));
        await brokers[0].DisposeAsync();
        Assert.Empty(brokers[0].Status().Problems);
        Assert.Empty(log.With("MQTT"));
    }

    [Fact]
    public async Task An_instance_that_a_deployment_has_shut_down_does_not_count_as_absent()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var node = brokers.Cluster[0].Node;
        await brokers[1].DisposeAsync();
        await brokers.Cluster.WaitForConvergenceAsync();

        await brokers.Cluster[1].StopAsync();

        await Brokers.UntilAsync(() => node.ConnectedPeersOf("mqtt.clients") is []);
        await Brokers.UntilAsync(() => !brokers[0].Parts.Peers.Check());
    }

    /// <summary>Leaves a listener with these options and with a queue that is not saved.</summary>
    private static async Task QueueMessageAsync(Brokers brokers, MqttOptions options)
    {
        await (await brokers.SubscriberAsync(0, "s", "a")).DisconnectAsync();
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0, options);
        await brokers.Cluster[0].Node
            .PublishAsync("mqtt", "waited", MqttNames.ToPublishOptions("a"));
        var parts = brokers[0].Parts;
        var record = await parts.Records.FindAsync(new("", "s"), default);
        await Brokers.UntilAsync(() => parts.Queues.CountWaiting(record!) is (1, _));
    }

    private sealed class SlowEndpoints : IEndpoints
    {
        public TaskCompletionSource Closed { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string[]> StartAsync(CancellationToken stop) => Task.FromResult<string[]>([]);

        public void StopAccepting()
        {
        }

        public ValueTask DisposeAsync() => new(Closed.Task);
    }
}
