using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

/// <summary>The clock of member A is wrong while member B is down. Sessions last an hour.</summary>
[Row("G42")]
[Slow]
public sealed class WrongClockTests : IAsyncLifetime
{
    private readonly ShiftedClock _clock = new();
    private readonly Cluster _cluster;
    private readonly Dictionary<string, (GossipNode Node, MqttListener Listener)> _running = [];

    public WrongClockTests() => _cluster = new(onDisk: true)
    {
        Time = name => name == "a" ? _clock : TimeProvider.System,
        Tune = (_, options) => options with { MembersOnly = true, Topics = [] },
    };

    public async Task InitializeAsync()
    {
        await StartAsync("b");
        await StartAsync("a");
        await CompareAsync();
    }

    public async Task DisposeAsync()
    {
        foreach (var name in _running.Keys.ToList())
        {
            await StopAsync(name);
        }

        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_visit_to_a_node_whose_clock_is_behind_keeps_the_session(bool isSinceStart)
    {
        await SubscribeAndLeaveAsync("b");
        await CompareAsync();
        await StopAsync("b");
        await ShiftClockAsync(TimeSpan.FromDays(-30), isSinceStart);

        using var visit = await ConnectAsync("a");
        Assert.True(visit.ConnAck.IsSessionPresent);
        await visit.DisconnectAsync();

        await ExpectMessagesAtBAsync();
    }

    [Fact]
    public async Task A_new_session_survives_a_restart_with_a_clock_that_is_behind()
    {
        await StopAsync("b");
        await ShiftClockAsync(TimeSpan.FromDays(-30), isSinceStart: true);

        await SubscribeAndLeaveAsync("a");

        await ExpectMessagesAtBAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_session_survives_a_clock_that_was_never_set(bool isNewSession)
    {
        if (!isNewSession)
        {
            await SubscribeAndLeaveAsync("b");
            await CompareAsync();
        }

        await StopAsync("b");
        var in1970 = DateTimeOffset.UnixEpoch.AddDays(1);
        await ShiftClockAsync(in1970 - _clock.GetUtcNow(), isSinceStart: true);

        await SubscribeAndLeaveAsync("a");

        Assert.True((await FindRecordAsync("a")).IsUndated);
        await ExpectMessagesAtBAsync();
    }

    [Fact]
    public async Task A_session_from_1970_begins_to_expire_when_the_node_has_the_time()
    {
        await StopAsync("b");
        var in1970 = DateTimeOffset.UnixEpoch.AddDays(1);
        await ShiftClockAsync(in1970 - _clock.GetUtcNow(), isSinceStart: true);
        await SubscribeAndLeaveAsync("a");

        await StartAsync("b");
        _clock.Shift = TimeSpan.Zero;

        await Brokers.UntilAsync(async () => !(await FindRecordAsync("a")).IsUndated);
        var dated = await FindRecordAsync("a");
        Assert.True(dated.CanResumeAt(_clock.GetUtcNow()));
        Assert.False(dated.CanResumeAt(_clock.GetUtcNow().AddHours(2)));
    }

    [Fact]
    public async Task A_node_that_awaits_the_clock_of_a_member_ends_no_session()
    {
        await SubscribeAndLeaveAsync("a");
        await StopAsync("b");

        await ShiftClockAsync(TimeSpan.FromMinutes(61), isSinceStart: true);

        using var client = await ConnectAsync("a");
        Assert.True(client.ConnAck.IsSessionPresent);
    }

    [Fact]
    public async Task A_node_that_awaits_the_clock_of_a_member_holds_a_delayed_will_back()
    {
        using var client = await ConnectAsync("a", connect =>
        {
            (connect.WillFlag, connect.WillDelayInterval) = (true, 1200);
            (connect.WillTopic, connect.WillMessage) = ("status", [.. "offline"u8]);
        });
        await StopAsync("b");
        await ShiftClockAsync(TimeSpan.FromMinutes(30), isSinceStart: true);
        var (node, listener) = _running["a"];
        await Brokers.UntilAsync(() => listener.Status().Sessions == 1);

        // The stop of the first listener has ended the connection, so its will is pending.
        await listener.Parts.Settler.SettleDueAsync(default);

        Assert.NotNull((await FindRecordAsync("a")).Will);
        node.ConfirmClock();
        await Brokers.UntilAsync(() => listener.Status().WillsPublished == 1);
    }

    [Fact]
    public async Task A_will_delay_ends_although_the_connection_has_ended_in_the_future()
    {
        await StopAsync("b");
        await StopAsync("a");
        _clock.Shift = TimeSpan.FromDays(-30);
        await StartAsync("a", catchUpTimeout: TimeSpan.FromSeconds(1));
        var client = await ConnectAsync("a", connect =>
        {
            (connect.WillFlag, connect.WillDelayInterval) = (true, 1);
            (connect.WillTopic, connect.WillMessage) = ("status", [.. "offline"u8]);
        });

        client.Dispose();

        await Brokers.UntilAsync(() => _running["a"].Listener.Status().WillsPublished == 1);
    }

    /// <summary>Publishes at B while A is down, and resumes at B once it has the record of A.
    /// </summary>
    private async Task ExpectMessagesAtBAsync()
    {
        var texts = Enumerable.Range(1, 10).Select(number => $"{number}").ToList();
        await StopAsync("a");
        await StartAsync("b");
        using var publisher = await ConnectAsync("b", connect => connect.ClientId = "meter");
        await publisher.PublishAllAsync("meter/x", texts);
        _clock.Shift = TimeSpan.Zero;
        await StartAsync("a");
        await CompareAsync();

        using var resumed = await ConnectAsync("b");

        Assert.True(resumed.ConnAck.IsSessionPresent);
        await resumed.ExpectTextsAsync(texts);
    }

    private async Task ShiftClockAsync(TimeSpan shift, bool isSinceStart)
    {
        await Brokers.UntilAsync(() => !_running["a"].Listener.Parts.Topic.HasPeer);
        if (!isSinceStart)
        {
            _clock.Shift = shift;
            return;
        }

        await StopAsync("a");
        _clock.Shift = shift;
        await StartAsync("a", catchUpTimeout: TimeSpan.FromMinutes(5));
    }

    private async Task SubscribeAndLeaveAsync(string name)
    {
        using var client = await ConnectAsync(name);
        await client.SubscribeAsync("meter/#");
        await client.DisconnectAsync();
    }

    private async Task<RawClient> ConnectAsync(
        string name, Action<MqttConnectPacket>? change = null)
    {
        var client = await RawClient.OpenAsync(_running[name].Listener.Addresses[0]);
        var connect = new MqttConnectPacket { ClientId = "s", SessionExpiryInterval = 3600 };
        change?.Invoke(connect);
        await client.SendAsync(connect);
        client.ConnAck = await client.ExpectAsync<MqttConnAckPacket>();
        return client;
    }

    private async Task<SessionRecord> FindRecordAsync(string name) =>
        (await _running[name].Listener.Parts.Records.FindAsync(new("", "s"), default))!;

    private async Task CompareAsync()
    {
        await Brokers.UntilAsync(() => _running.Values.All(broker =>
            broker.Listener.Parts.Roster.FindConnected() is [_]));
        await Cluster.CompareAsync(_running["a"].Node, peers: 1);
    }

    private async Task StartAsync(string name, TimeSpan? catchUpTimeout = null)
    {
        var node = await _cluster.StartAsync(
            name,
            options => options with
            {
                Times = options.Times with
                {
                    CatchUpTimeout = catchUpTimeout ?? options.Times.CatchUpTimeout,
                },
            },
            [.. _running.Values.Select(broker => broker.Node)]);
        _running[name] = (node, await MqttListener.StartAsync(node, Brokers.Defaults));
    }

    private async Task StopAsync(string name)
    {
        _running.Remove(name, out var broker);
        await broker.Listener.DisposeAsync();
        await _cluster.StopAsync(broker.Node);
    }
}
