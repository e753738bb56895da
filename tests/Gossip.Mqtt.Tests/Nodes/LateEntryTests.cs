using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests;

[Slow]
public sealed class LateEntryTests
{
    [Fact]
    public async Task An_unacknowledged_message_is_continued_although_it_arrives_after_the_record()
    {
        await using var brokers = await Brokers.StartAsync(
            3, Brokers.Defaults with { HandoverTimeout = Brokers.Patience * 2 });
        var subscriber = await brokers.SubscriberAsync(2, "s", "a");
        var publisher = await brokers.ConnectAsync(2, "p");
        brokers.Cluster.Partition(2);
        await publisher.SendAsync(RawClient.Publish("a", "under way"));
        await subscriber.ExpectAsync<MqttPublishPacket>();
        await subscriber.DisconnectAsync();
        var record = await brokers[2].Parts.Records.FindAsync(new("", "s"), default);
        var other = brokers[0].Parts;

        var loading = other.Exchanges.TryLoadAsync(
            record!.Exchanges!, other.Live.Place, new(MqttRights.All, record.Client), default);
        await brokers.HealAsync();

        Assert.Single(record.Exchanges!.Outbound);
        Assert.NotNull(await loading);
    }
}
