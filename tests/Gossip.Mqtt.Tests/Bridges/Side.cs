using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests.Bridges;

/// <summary>A publisher, and a subscriber to everything, at one end of a bridge.</summary>
internal sealed class Side(Uri address, RawClient publisher, RawClient subscriber) : IDisposable
{
    private const string Marks = "marks/";

    /// <summary>It does not match #, so it stays on its side.</summary>
    private const string LocalMark = "$mark";

    private readonly List<string> _received = [];

    public static async Task<Side> OpenAsync(Uri address)
    {
        var subscriber = await ConnectAsync(address);
        await SubscribeAsync(subscriber, "#");
        return new(address, await ConnectAsync(address), subscriber);
    }

    public async Task PublishAsync(string name, string text, int qos, bool retain = false)
    {
        var packet = RawClient.Publish(name, text, qos);
        packet.Retain = retain;
        await publisher.SendAsync(packet);
        if (qos == 1)
        {
            await publisher.ExpectAsync<MqttPubAckPacket>();
        }
        else if (qos == 2)
        {
            await publisher.ExpectAsync<MqttPubRecPacket>();
            await publisher.SendAsync(new MqttPubRelPacket { PacketIdentifier = 1 });
            await publisher.ExpectAsync<MqttPubCompPacket>();
        }
    }

    /// <summary>Waits until the other side has all that this one has sent so far.</summary>
    public async Task ReachAsync(Side other, int mark, int qos, bool retain = false)
    {
        await PublishAsync($"{Marks}{mark}", "mark", qos, retain);
        await other.ReadUntilAsync($"{Marks}{mark}");
    }

    /// <summary>Returns what the subscriber has got since the last call.</summary>
    public string[] TakeReceived()
    {
        string[] received = [.. _received];
        _received.Clear();
        return received;
    }

    public async Task<string[]> ListRetainedAsync(string filter)
    {
        using var client = await ConnectAsync(address);
        await SubscribeAsync(client, LocalMark);
        await SubscribeAsync(client, filter);
        await PublishAsync(LocalMark, "mark", qos: 1);
        return [.. (await ReadUntilAsync(client, LocalMark)).Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        publisher.Dispose();
        subscriber.Dispose();
    }

    private static async Task<RawClient> ConnectAsync(Uri address)
    {
        var client = await RawClient.OpenAsync(address);
        await client.SendAsync(new MqttConnectPacket { ClientId = "", CleanSession = true });
        await client.ExpectAsync<MqttConnAckPacket>();
        return client;
    }

    private static async Task SubscribeAsync(RawClient client, string filter)
    {
        var wish = new MqttTopicFilter
        {
            Topic = filter,
            QualityOfServiceLevel = MqttQualityOfServiceLevel.AtLeastOnce,
            RetainAsPublished = true,
        };
        await client.SendAsync(
            new MqttSubscribePacket { PacketIdentifier = 1, TopicFilters = [wish] });
        await client.ExpectAsync<MqttSubAckPacket>();
    }

    private static async Task<List<string>> ReadUntilAsync(RawClient client, string mark)
    {
        List<string> lines = [];
        while (await client.ReceiveAsync() is var message && message.Topic != mark)
        {
            if (!message.Topic.StartsWith(Marks, StringComparison.Ordinal))
            {
                lines.Add($"{message.Topic}{(message.Retain ? '=' : ':')}"
                    + RawClient.TextOf(message));
            }
        }

        return lines;
    }

    private async Task ReadUntilAsync(string mark) =>
        _received.AddRange(await ReadUntilAsync(subscriber, mark));
}
