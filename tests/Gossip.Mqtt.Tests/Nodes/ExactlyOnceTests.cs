using Gossip.Mqtt.Sessions;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class ExactlyOnceTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_publish_that_is_repeated_after_a_reconnect_is_stored_once(int node)
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");

        await BeginAsync(await brokers.ConnectAsync(0, "p"), "once");
        var again = await brokers.ConnectAsync(node, "p");
        await BeginAsync(again, "once");
        await BeginAsync(again, "other content");
        await ReleaseAsync(again);
        await BeginAsync(again, "other content");

        await subscriber.ExpectTextsAsync("once", "other content", "other content");
    }

    [Fact]
    public async Task An_id_that_was_released_across_a_partition_does_not_hide_a_new_message()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        var publisher = await brokers.ConnectAsync(0, "p");
        await BeginAsync(publisher, "tick");
        await publisher.DisconnectAsync();
        await brokers.PartitionAsync();

        await ReleaseAsync(await brokers.ConnectAsync(1, "p"));
        await BeginAsync(await brokers.ConnectAsync(0, "p"), "tick");
        await brokers.PublishAsync(0, "a", "end");

        await subscriber.ExpectTextsAsync("tick", "tick", "end");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_subscriber_continues_each_exchange_at_either_node(int node)
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (subscriber, ids) = await LeaveTwoUnfinishedAsync(brokers);
        subscriber.Dispose();

        var resumed = await brokers.ConnectAsync(node, "s");

        await ExpectUnfinishedAsync(brokers, resumed, ids);
    }

    [Fact]
    public async Task Exchanges_survive_several_moves_and_a_restart_of_the_listener()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (_, ids) = await LeaveTwoUnfinishedAsync(brokers);
        await brokers.ConnectAsync(1, "s");
        await brokers.ConnectAsync(0, "s");
        await brokers[0].DisposeAsync();
        await brokers.StartListenerAsync(0);

        await ExpectUnfinishedAsync(brokers, await brokers.ConnectAsync(0, "s"), ids);
    }

    [Fact]
    public async Task An_unacknowledged_retained_message_is_repeated_under_its_id()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PublishAsync(0, "a", "old", retain: true);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        var sent = await subscriber.ExpectAsync<MqttPublishPacket>();
        await subscriber.DisconnectAsync();
        await brokers.PublishAsync(0, "a", "new", retain: true);

        var resumed = await brokers.ConnectAsync(1, "s");

        var repeated = await resumed.ReceiveAsync();
        Assert.Equal(
            ("old", sent.PacketIdentifier, true, true),
            (RawClient.TextOf(repeated), repeated.PacketIdentifier, repeated.Dup, repeated.Retain));
        await resumed.ExpectTextsAsync("new");
    }

    [Fact]
    public async Task After_a_clean_end_nothing_is_released_even_if_the_node_is_gone()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await (await brokers.SubscriberAsync(0, "s", "a", qos: 2)).DisconnectAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.CrashAsync(0);
        await brokers.PublishAsync(1, "a", "queued");

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("queued");
    }

    [Fact]
    public async Task After_a_crash_the_ids_are_released_once_and_are_not_used_again()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var (_, ids) = await LeaveTwoUnfinishedAsync(brokers);
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.CrashAsync(0);
        var block = PacketIds.In((ids[0] - 1) / PacketIds.BlockSize).Select(id => (int)id);

        // A strict client disconnects at the first release that it does not expect.
        var strict = await brokers.ConnectAsync(1, "s");
        await ExpectReleasesAsync(strict, [.. block]);
        strict.Dispose();
        var resumed = await brokers.ConnectAsync(1, "s");

        await resumed.ExpectTextsAsync("first", "second");
    }

    [Fact]
    public async Task A_peer_that_has_stopped_does_not_make_a_publish_repeat()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers[1].DisposeAsync();
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.Cluster[1].StopAsync();
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await Brokers.UntilAsync(async () =>
        {
            var before = brokers[0].Status().IncompleteHandovers;
            await brokers.PublishAsync(0, "other", "probe");
            return brokers[0].Status().IncompleteHandovers == before;
        });

        await BeginAsync(await brokers.ConnectAsync(0, "p"), "once");
        await BeginAsync(await brokers.ConnectAsync(0, "p"), "once");

        await brokers.PublishAsync(0, "a", "end");
        await subscriber.ExpectTextsAsync("once", "end");
    }

    /// <summary>Leaves one exchange before its PUBCOMP, and one before its PUBREC.</summary>
    private static async Task<(RawClient, ushort[])> LeaveTwoUnfinishedAsync(Brokers brokers)
    {
        var subscriber = await brokers.SubscriberAsync(0, "s", "a", qos: 2);
        await (await brokers.ConnectAsync(0, "p")).SendAsync(
            RawClient.Publish("a", "first", 2, id: 1), RawClient.Publish("a", "second", 2, id: 2));
        var first = (await subscriber.ReceiveAsync()).PacketIdentifier;
        var second = (await subscriber.ReceiveAsync()).PacketIdentifier;
        await subscriber.SendAsync(new MqttPubRecPacket { PacketIdentifier = first });
        await ExpectReleasesAsync(subscriber, [first]);
        return (subscriber, [first, second]);
    }

    private static async Task ExpectUnfinishedAsync(Brokers brokers, RawClient client, ushort[] ids)
    {
        await ExpectReleasesAsync(client, [ids[0]]);
        var repeated = await client.ReceiveAsync();
        Assert.Equal(
            ("second", true, ids[1]),
            (RawClient.TextOf(repeated), repeated.Dup, repeated.PacketIdentifier));
        await brokers.PublishAsync(0, "a", "end");
        await client.ExpectTextsAsync("end");
    }

    private static async Task ExpectReleasesAsync(RawClient client, int[] ids)
    {
        foreach (var id in ids)
        {
            Assert.Equal(id, (await client.ExpectAsync<MqttPubRelPacket>()).PacketIdentifier);
        }
    }

    private static async Task BeginAsync(RawClient client, string text)
    {
        await client.SendAsync(RawClient.Publish("a", text, qos: 2));
        await client.ExpectAsync<MqttPubRecPacket>();
    }

    private static async Task ReleaseAsync(RawClient client)
    {
        await client.SendAsync(new MqttPubRelPacket { PacketIdentifier = 1 });
        await client.ExpectAsync<MqttPubCompPacket>();
    }
}
