using MQTTnet.Formatter;
using MQTTnet.Packets;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Writes and reads the MQTT packets of a client.</summary>
internal sealed class PacketSocket(SimulatedSocket socket, bool isVersion5)
{
    private readonly IMqttPacketFormatter _format =
        MqttPacketFormatterAdapter.GetMqttPacketFormatter(
            isVersion5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311, new(256, 4096));

    public void Send(MqttPacket packet)
    {
        try
        {
            socket.Write(_format.Encode(packet).ToArray());
        }
        catch (IOException)
        {
            // The reader reports the end of the connection.
        }
    }

    /// <summary>Returns null when the connection has ended.</summary>
    public async Task<MqttPacket?> TryReceiveAsync()
    {
        try
        {
            var header = await ReadAsync(1);
            var body = await ReadAsync(await ReadLengthAsync());
            return _format.Decode(new(header[0], body, body.Length + 2));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Close() => socket.Dispose();

    /// <summary>Each byte has seven bits of the length, and a flag that says that more follow.
    /// </summary>
    private async Task<int> ReadLengthAsync()
    {
        var low = (await ReadAsync(1))[0];
        return low < 0x80 ? low : (low & 0x7F) | (await ReadLengthAsync() << 7);
    }

    private async Task<byte[]> ReadAsync(int count)
    {
        var bytes = new byte[count];
        await socket.ReadExactlyAsync(bytes);
        return bytes;
    }
}
