using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class SubscriptionStartTests
{
    [Fact]
    public async Task Nothing_waits_for_a_subscription_with_qos_0()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var subscriber = await brokers.SubscriberAsync(0, "s", "open", qos: 0);
        await subscriber.SubscribeAsync("config");
        await subscriber.DisconnectAsync();
        var watcher = await brokers.SubscriberAsync(0, "watcher", "config");
        await brokers.PublishAsync(0, "open", "old command");
        await brokers.PublishAsync(0, "config", "kept");
        await watcher.ExpectTextsAsync("kept");

        var resumed = await brokers.ConnectAsync(0, "s");
        await brokers.PublishAsync(0, "open", "new command");

        await resumed.ExpectTextsAsync("kept", "new command");
    }

    [Fact]
    public async Task A_subscription_keeps_its_start_at_another_node()
    {
        await using var brokers = await Brokers.StartAsync(2);
        var subscriber = await brokers.SubscriberAsync(0, "s", "a");
        await brokers.PublishAsync(0, "a", "unacknowledged");
        await subscriber.ExpectAsync<MqttPublishPacket>();
        await brokers.PublishAsync(0, "b", "before");
        await subscriber.SubscribeAsync("b");
        await brokers.PublishAsync(0, "b", "after");
        await brokers.Cluster.WaitForConvergenceAsync();
        await brokers.CrashAsync(0);

        await (await brokers.ConnectAsync(1, "s")).ExpectTextsAsync("unacknowledged", "after");
    }

    [Fact]
    public async Task A_late_message_skips_later_subscriptions_unless_it_is_owed_to_them()
    {
        await using var brokers = await Brokers.StartAsync(2);
        await brokers.PartitionAsync();
        var earlier = await brokers.SubscriberAsync(0, "earlier", "#");
        await brokers.PublishAsync(1, "a", "before");
        await brokers.PublishAsync(1, "b", "current", retain: true);
        var publisher = await brokers.ConnectAsync(1, "p");
        await publisher.SendAsync(RawClient.Publish("a", "unacknowledged", qos: 0));
        await publisher.PublishAsync("$other", "stored");
        await Task.Delay(PeerReturn.Margin * 2, TimeProvider.System);
        var later = await brokers.ConnectAsync(0, "later", c => c.SessionExpiryInterval = 0);
        await later.SubscribeAsync("#");
        var persistent = await brokers.SubscriberAsync(0, "persistent", "#");
        await (await brokers.SubscriberAsync(0, "absent", "#")).DisconnectAsync();
        await brokers.PublishAsync(1, "a", "after");

        await brokers.HealAsync();

        await earlier.ExpectTextsAsync("before", "current", "unacknowledged", "after");
        await persistent.ExpectTextsAsync("before", "current", "after");
        await later.ExpectTextsAsync("current", "after");
        await Task.Delay(OfflineQueues.Interval * 4, TimeProvider.System);
        await (await brokers.ConnectAsync(0, "absent"))
            .ExpectTextsAsync("before", "current", "after");
    }
}
