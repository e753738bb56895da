using Gossip.Actors;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Tests;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class WillTests
{
    private static readonly MqttOptions Impatient =
        Brokers.Defaults with { NodeTimeout = TimeSpan.FromSeconds(1) };

    [Fact]
    public async Task Only_a_broken_connection_publishes_its_will_which_replaces_the_status()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var watcher = await brokers.SubscriberAsync(1, "watcher", "status");
        await (await AnnounceAsync(brokers, 0)).DisconnectAsync();
        var moving = await AnnounceAsync(brokers, 0);
        await brokers.Cluster.WaitForConvergenceAsync();
        var moved = await AnnounceAsync(brokers, 1);
        await moving.ExpectDisconnectAsync(0x8E);

        moved.Dispose();

        await watcher.ExpectTextsAsync("online", "online", "offline", "online", "offline");
        await ExpectStatusAsync(brokers, 1, "offline");
        Assert.Equal(1, brokers[0].Status().WillsPublished);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 0)]
    [InlineData(0, -60)]
    public async Task A_will_replaces_the_status_that_another_client_wrote(int node, int minutes)
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[0].DisposeAsync();
        var clock = new ShiftedClock { Shift = TimeSpan.FromMinutes(minutes) };
        await brokers.StartListenerAsync(0, time: clock);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        var device = await brokers.ConnectAsync(0, "device", connect => AddWill(connect, 0));
        await brokers.PublishAsync(node, "status", "online", retain: true);
        await watcher.ExpectTextsAsync("online");

        device.Dispose();

        await watcher.ExpectTextsAsync("offline");
        await ExpectStatusAsync(brokers, 1, "offline");
    }

    [Fact]
    public async Task The_will_of_a_crashed_node_replaces_a_status_that_this_node_wrote()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.ConnectAsync(0, "device", connect => AddWill(connect, 0));
        await brokers.PublishAsync(0, "status", "online", retain: true);
        var records = await brokers.Cluster[1].Node.OpenLatestAsync("mqtt.clients");
        var written = await (await brokers.Cluster[0].Node.OpenLatestAsync("mqtt"))
            .GetVersionAsync("status");
        await Brokers.UntilAsync(async () =>
            (await records.ListAsync("listener/")).Any(beat => beat.Version > written));
        await brokers.CrashAsync(0);
        await brokers[1].DisposeAsync();

        await brokers.StartListenerAsync(1, Impatient);

        await Brokers.UntilAsync(() => brokers[1].Status().WillsPublished == 1);
        await ExpectStatusAsync(brokers, 1, "offline");
    }

    [Fact]
    public async Task A_reconnect_cancels_a_delayed_will_and_silence_triggers_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        (await AnnounceAsync(brokers, 0, delay: 1000)).Dispose();
        await AnnounceAsync(brokers, 0, delay: 1000);

        var silent = await brokers.ConnectAsync(0, "device", connect =>
        {
            AddWill(connect, delay: 1);
            connect.KeepAlivePeriod = 1;
        });

        await silent.ExpectDisconnectAsync(0x8D);
        await watcher.ExpectTextsAsync("online", "online", "offline");
    }

    [Fact]
    public async Task The_other_nodes_publish_the_will_of_a_crashed_node_as_one_message()
    {
        await using var brokers = await Brokers.StartAsync(3);
        var watcher = await brokers.SubscriberAsync(1, "watcher", "status");
        await AnnounceAsync(brokers, 0);
        await watcher.ExpectTextsAsync("online");
        await watcher.DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.CrashAsync(0);

        brokers.Cluster.Partition(1);
        foreach (var node in new[] { 1, 2 })
        {
            await brokers[node].DisposeAsync();
            await brokers.StartListenerAsync(node, Impatient);
        }

        await Brokers.UntilAsync(
            () => brokers[1].Status().WillsPublished + brokers[2].Status().WillsPublished == 2);
        brokers.Cluster.Heal();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PublishAsync(1, "status", "end");

        await (await brokers.ConnectAsync(1, "watcher")).ExpectTextsAsync("offline", "end");
        await ExpectStatusAsync(brokers, 2, "offline");
    }

    [Fact]
    public async Task A_listener_keeps_writing_the_heartbeat_that_its_records_name()
    {
        await using var brokers = await Brokers.StartAsync(1, Impatient);
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        await AnnounceAsync(brokers, 0);

        var beats = await records.WatchAsync("listener/").Take(15).ToListAsync().AsTask()
            .WaitAsync(Brokers.Patience);

        var listener = (await ReadRecordAsync(records)).Listener;
        Assert.All(beats, beat => Assert.Equal(listener, SessionStore.ListenerOf(beat.Key)));
        Assert.Equal(0, brokers[0].Status().WillsPublished);
    }

    [Fact]
    public async Task A_false_will_closes_the_connection_so_that_the_client_announces_itself()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var device = await AnnounceAsync(brokers, 0);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await brokers[1].DisposeAsync();
        await brokers.StartListenerAsync(1, Impatient);
        await Brokers.UntilAsync(() => brokers[1].Status().WillsPublished == 1);
        await brokers[1].DisposeAsync();

        await brokers.HealAsync();

        await device.ExpectDisconnectAsync(0x98);
        await AnnounceAsync(brokers, 0);
        await ExpectStatusAsync(brokers, 0, "online");
    }

    [Fact]
    public async Task A_late_will_loses_to_the_status_from_a_listener_that_was_not_announced()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[1].DisposeAsync();
        var abandoned = await AnnounceAsync(brokers, 0);
        await brokers.Cluster.WaitForConvergenceAsync();
        await Brokers.UntilAsync(() => brokers[0].Parts.Roster.Serving is []);
        await brokers.PartitionAsync();

        // Node 1 has only dialed in, and a periodic check must not forget it.
        Assert.True(brokers[0].Parts.Peers.Check());
        await brokers.StartListenerAsync(1);
        await AnnounceAsync(brokers, 1);
        abandoned.Dispose();
        await Brokers.UntilAsync(() => brokers[0].Status().WillsPublished == 1);

        await brokers.HealAsync();

        await brokers.PublishAsync(0, "other", "after the partition");
        await ExpectStatusAsync(brokers, 0, "online");
    }

    [Fact]
    public async Task A_late_will_loses_to_the_status_from_the_other_side_of_a_partition()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var abandoned = await AnnounceAsync(brokers, 0);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.PartitionAsync();
        await AnnounceAsync(brokers, 1);
        abandoned.Dispose();
        await Brokers.UntilAsync(() => brokers[0].Status().WillsPublished == 1);

        await brokers.HealAsync();

        // A message is stored shortly before it is delivered. This one is delivered after those.
        await brokers.PublishAsync(0, "other", "after the partition");
        await ExpectStatusAsync(brokers, 0, "online");
    }

    [Fact]
    public async Task A_client_that_waits_in_vain_for_a_peer_is_not_silent_and_has_no_will()
    {
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Acks = MqttAcks.Always,
            ConnectTimeout = TimeSpan.FromSeconds(10),
        });

        var refused = await brokers.ConnectAsync(0, "device", connect =>
        {
            AddWill(connect, delay: 0);
            connect.KeepAlivePeriod = 1;
        });

        Assert.Equal(MqttConnectReasonCode.ServerBusy, refused.ConnAck.ReasonCode);
        Assert.Equal(0, brokers[0].Status().WillsPublished);
    }

    [Fact]
    public async Task A_refused_clean_start_publishes_only_the_will_of_the_old_session()
    {
        await using var brokers = await Brokers.StartAsync(1);
        await AnnounceAsync(brokers, 0, delay: 1000);
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0, Brokers.Defaults with { Acks = MqttAcks.Always });
        var records = await brokers.Cluster[0].Node.OpenLatestAsync("mqtt.clients");
        var client = await brokers.OpenAsync(0);
        var connect = new MqttConnectPacket
        {
            ClientId = "device",
            CleanSession = true,
            SessionExpiryInterval = 3600,
        };
        AddWill(connect, delay: 0);
        await client.SendAsync(connect);
        await Brokers.UntilAsync(
            async () => (await ReadRecordAsync(records)).DisconnectedAt is null);

        await brokers[0].DisposeAsync();

        Assert.Equal(1, brokers[0].Status().WillsPublished);
    }

    [Fact]
    public async Task A_will_that_could_not_be_retained_does_not_block_a_second_attempt()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        var device = await brokers.ConnectAsync(0, "device", connect => AddWill(connect, 1000));
        await device.PublishAsync("other", "fills the topic", retain: true);
        var node = brokers.Cluster[0].Node;
        var records = await node.OpenLatestAsync("mqtt.clients");
        device.Dispose();
        await Brokers.UntilAsync(
            async () => (await ReadRecordAsync(records)).DisconnectedAt is not null);
        var pending = await ReadRecordAsync(records);
        var limit = node.Latest.Find(node.GetTopic(new("mqtt")).Id)!.Limit;
        limit.LiveBytesMax = 1;
        await (await brokers.ConnectAsync(0, "device", StartClean)).DisconnectAsync();

        // This is the record that a crash right after the will would have left.
        await records.PutAsync("client//device", SessionRecordFormat.Encode(pending));
        limit.LiveBytesMax = long.MaxValue;
        var again = await brokers.ConnectAsync(0, "device", StartClean);

        Assert.Equal(MqttConnectReasonCode.Success, again.ConnAck.ReasonCode);
        await brokers.PublishAsync(0, "status", "end");
        await watcher.ExpectTextsAsync("offline", "end");

        static void StartClean(MqttConnectPacket connect) => connect.CleanSession = true;
    }

    [Fact]
    public async Task A_will_is_published_although_no_room_is_left_to_retain_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var watcher = await brokers.SubscriberAsync(0, "watcher", "status");
        var device = await brokers.ConnectAsync(0, "device", connect => AddWill(connect, 0));
        await device.PublishAsync("other", "fills the topic", retain: true);
        var node = brokers.Cluster[0].Node;
        node.Latest.Find(node.GetTopic(new("mqtt")).Id)!.Limit.LiveBytesMax = 1;

        device.Dispose();

        await watcher.ExpectTextsAsync("offline");
        Assert.Equal(1, brokers[0].Status().Refusals["quota-exceeded"]);
    }

    private static async Task<RawClient> AnnounceAsync(Brokers brokers, int node, uint delay = 0)
    {
        var device = await brokers.ConnectAsync(node, "device", connect => AddWill(connect, delay));
        await device.PublishAsync("status", "online", retain: true);
        return device;
    }

    private static async Task<SessionRecord> ReadRecordAsync(
        ILatestValues<ReadOnlyMemory<byte>> records) =>
        SessionRecordFormat.TryDecode((await records.GetAsync("client//device"))!.Value)!;

    private static void AddWill(MqttConnectPacket connect, uint delay)
    {
        connect.WillFlag = true;
        connect.WillRetain = true;
        connect.WillTopic = "status";
        connect.WillMessage = "offline"u8.ToArray();
        connect.WillQoS = MqttQualityOfServiceLevel.AtLeastOnce;
        connect.WillDelayInterval = delay;
    }

    private static async Task ExpectStatusAsync(Brokers brokers, int node, string status) =>
        await (await brokers.SubscriberAsync(node, "reader", "status")).ExpectTextsAsync(status);
}
