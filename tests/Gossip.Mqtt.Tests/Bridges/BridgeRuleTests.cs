using Gossip.Tests;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Tests.Bridges;

[Slow]
public sealed class BridgeRuleTests
{
    [Fact]
    public async Task A_bridge_gets_back_only_the_retained_messages_that_it_has_lost()
    {
        await using var brokers = await Brokers.StartAsync(1, BridgeTime.Stopped);
        var first = await ConnectAsync(brokers);
        await first.PublishAsync("kept", "1", retain: true);
        await first.PublishAsync("lost", "1", retain: true);
        await first.DisconnectAsync();

        var second = await ConnectAsync(brokers);
        await second.PublishAsync("kept", "2", retain: true);
        await second.SubscribeAsync("#");
        brokers[0].EndReplay();
        await brokers.PublishAsync(0, "end", "end");

        Assert.Equal("lost", (await second.ReceiveAsync()).Topic);
        await second.ExpectTextsAsync("end");
        Assert.Equal(1, await second.SubscribeAsync("$share/g/a"));
    }

    [Fact]
    public async Task A_bridge_without_the_right_to_announce_itself_stays_connected()
    {
        const string State = "$SYS/broker/connection/site/state";
        await using var brokers = await Brokers.StartAsync(1, Brokers.Defaults with
        {
            Authenticate = (_, _) => new(new MqttAccess("a") { Publish = new() { Allow = ["a"] } }),
        });
        var bridge = await ConnectAsync(brokers, connect =>
            (connect.WillFlag, connect.WillTopic, connect.WillMessage) = (true, State, [0x30]));

        await bridge.PublishAsync(State, "1", retain: true);
        await bridge.PublishAsync("a", "1");

        Assert.Equal(1, brokers[0].Status().MessagesReceived);
        Assert.Equal(2, brokers[0].Status().Refusals["not-authorized"]);
    }

    private static Task<RawClient> ConnectAsync(
        Brokers brokers, Action<MqttConnectPacket>? change = null) =>
        brokers.ConnectAsync(
            0, "site", change + (connect => connect.TryPrivate = true), isVersion5: false);
}
