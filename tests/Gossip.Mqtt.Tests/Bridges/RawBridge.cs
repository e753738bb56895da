using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests.Bridges;

/// <summary>Plays a Mosquitto with <c>topic # both</c>, and keeps its retained messages.</summary>
internal sealed class RawBridge(Brokers brokers, int qos)
{
    private int _node;

    public RawClient Client { get; private set; } = null!;

    public Dictionary<string, string> Values { get; } = [];

    public bool IsClean { get; init; }

    public MqttListener Listener => brokers[_node];

    public async Task ConnectAsync(int node = 0)
    {
        _node = node;
        var level = (MqttQualityOfServiceLevel)qos;
        Client = await brokers.ConnectAsync(
            node, "site", connect => (connect.TryPrivate, connect.CleanSession) = (true, IsClean),
            isVersion5: false);
        await Client.SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = "#", QualityOfServiceLevel = level }],
        });
        await ReadUntilAsync(packet => packet is MqttSubAckPacket);
    }

    /// <summary>Connects, publishes all values, and gets all that the listener has for it.
    /// </summary>
    public async Task ReturnAsync(int node = 0)
    {
        var copies = Values.ToArray();
        await ConnectAsync(node);
        foreach (var (name, text) in copies)
        {
            await SendCopyAsync(name, text);
        }

        Listener.EndReplay();
        await CatchUpAsync();
    }

    public Task PublishAsync(string name, string text)
    {
        Keep(name, text);
        return SendCopyAsync(name, text);
    }

    public async Task SendCopyAsync(string name, string text)
    {
        var packet = RawClient.Publish(name, text);
        packet.Retain = true;
        await Client.SendAsync(packet);
        await ReadUntilAsync(answer => answer is MqttPubAckPacket);
    }

    /// <summary>Reads two marks, because a correction follows the messages that wait.</summary>
    public async Task CatchUpAsync()
    {
        for (var i = 0; i < 2; i++)
        {
            await brokers.PublishAsync(_node, "mark", "mark");
            await ReadUntilAsync(packet => packet is MqttPublishPacket { Topic: "mark" });
        }

        await PingAsync();
    }

    public Task WaitForAsync(string name, string text) =>
        Values.GetValueOrDefault(name) == text
            ? Task.CompletedTask
            : ReadUntilAsync(_ => Values.GetValueOrDefault(name) == text);

    public async Task PingAsync()
    {
        await Client.SendAsync(MqttPingReqPacket.Instance);
        await ReadUntilAsync(packet => packet is MqttPingRespPacket);
    }

    public async Task CutAsync()
    {
        Client.Reset();
        await Listener.WaitUntilBridgeIsGoneAsync();
    }

    private async Task ReadUntilAsync(Func<MqttPacket, bool> isLast)
    {
        MqttPacket? packet;
        do
        {
            packet = await Client.ReadAsync();
            Assert.NotNull(packet);
            if (packet is MqttPublishPacket { Retain: true } value)
            {
                Keep(value.Topic, RawClient.TextOf(value));
            }

            if (packet is MqttPublishPacket { PacketIdentifier: > 0 and var id })
            {
                await Client.SendAsync(new MqttPubAckPacket { PacketIdentifier = id });
            }
        }
        while (!isLast(packet));
    }

    private void Keep(string name, string text)
    {
        Values[name] = text;
        if (text.Length == 0)
        {
            Values.Remove(name);
        }
    }
}
