using System.Net.Sockets;
using System.Text;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Tests;

/// <summary>A client that sends and acknowledges only what its test tells it to.</summary>
internal sealed class RawClient(TcpClient socket, bool isVersion5) : IDisposable
{
    private readonly NetworkStream _output = socket.GetStream();
    private readonly BufferedStream _input = new(socket.GetStream());

    private readonly MqttPacketFormatterAdapter _codec =
        new(isVersion5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311, new(256, 4096));

    public MqttConnAckPacket ConnAck { get; set; } = new();

    public static async Task<RawClient> OpenAsync(Uri address, bool isVersion5 = true)
    {
        var socket = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        await socket.ConnectAsync(address.Host, address.Port);
        return new(socket, isVersion5);
    }

    public static MqttPublishPacket Publish(string name, string text, int qos = 1, int id = 1) =>
        new()
        {
            Topic = name,
            PayloadSegment = Encoding.UTF8.GetBytes(text),
            QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos,
            PacketIdentifier = (ushort)(qos == 0 ? 0 : id),
        };

    public static string TextOf(MqttPublishPacket packet) =>
        Encoding.UTF8.GetString(packet.Payload);

    public Task SendAsync(params IEnumerable<MqttPacket> packets) =>
        SendBytesAsync([.. packets.SelectMany(packet => _codec.Encode(packet).ToArray())]);

    public Task SendBytesAsync(byte[] bytes) => _output.WriteAsync(bytes).AsTask();

    public async Task<T> ExpectAsync<T>() => Assert.IsType<T>(await ReadAsync());

    public async Task ExpectDisconnectAsync(int reason) =>
        Assert.Equal(reason, (int)(await ExpectAsync<MqttDisconnectPacket>()).ReasonCode);

    /// <summary>Returns null when the listener has closed the connection.</summary>
    public async Task<MqttPacket?> ReadAsync(TimeSpan? patience = null)
    {
        try
        {
            var header = (await ReadBytesAsync(1, patience))[0];
            var length = 0;
            for (int shift = 0, next = 0x80; next >= 0x80; shift += 7)
            {
                next = (await ReadBytesAsync(1))[0];
                length |= (next & 0x7F) << shift;
            }

            return _codec.Decode(new(header, await ReadBytesAsync(length), length + 2));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public async Task<int> SubscribeAsync(string filter, int qos = 1)
    {
        var level = (MqttQualityOfServiceLevel)qos;
        await SendAsync(new MqttSubscribePacket
        {
            PacketIdentifier = 1,
            TopicFilters = [new() { Topic = filter, QualityOfServiceLevel = level }],
        });
        return (int)(await ExpectAsync<MqttSubAckPacket>()).ReasonCodes.Single();
    }

    public async Task<int> PublishAsync(string name, string text, bool retain = false)
    {
        var packet = Publish(name, text);
        packet.Retain = retain;
        await SendAsync(packet);
        return (int)(await ExpectAsync<MqttPubAckPacket>()).ReasonCode;
    }

    public async Task PublishAllAsync(string name, IEnumerable<string> texts)
    {
        foreach (var chunk in texts.Chunk(1000))
        {
            await SendAsync(chunk.Select((text, i) => Publish(name, text, id: i + 1)));
            for (var id = 1; id <= chunk.Length; id++)
            {
                Assert.Equal(id, (await ExpectAsync<MqttPubAckPacket>()).PacketIdentifier);
            }
        }
    }

    /// <summary>Receives a message, and acknowledges it if it has QoS 1.</summary>
    public async Task<MqttPublishPacket> ReceiveAsync()
    {
        var message = await ExpectAsync<MqttPublishPacket>();
        if (message.QualityOfServiceLevel == MqttQualityOfServiceLevel.AtLeastOnce)
        {
            await SendAsync(new MqttPubAckPacket { PacketIdentifier = message.PacketIdentifier });
        }

        return message;
    }

    public async Task ExpectTextsAsync(params IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            Assert.Equal(text, TextOf(await ReceiveAsync()));
        }
    }

    /// <summary>Completes when the listener has saved the session and closed the socket.</summary>
    public async Task DisconnectAsync()
    {
        await SendAsync(new MqttDisconnectPacket());
        Assert.Null(await ReadAsync());
    }

    /// <summary>Ends the connection as the system does if a process leaves unread data.</summary>
    public void Reset() => socket.Client.Close(timeout: 0);

    public void Dispose() => socket.Dispose();

    private async Task<byte[]> ReadBytesAsync(int count, TimeSpan? patience = null)
    {
        var bytes = new byte[count];
        await _input.ReadExactlyAsync(bytes).AsTask().WaitAsync(patience ?? Brokers.Patience);
        return bytes;
    }
}
