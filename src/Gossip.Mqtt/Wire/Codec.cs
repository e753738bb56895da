using System.Buffers;
using MQTTnet.Adapter;
using MQTTnet.Exceptions;
using MQTTnet.Formatter;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Wire;

/// <summary>MQTTnet's codec. Its buffers exist once for each thread, not each connection.</summary>
internal static class Codec
{
    private static readonly ThreadLocal<IMqttPacketFormatter> Version3 =
        new(() => Create(MqttProtocolVersion.V311));

    private static readonly ThreadLocal<IMqttPacketFormatter> Version5 =
        new(() => Create(MqttProtocolVersion.V500));

    /// <exception cref="MqttRefusalException">The codec refuses the packet.</exception>
    public static MqttPacket Decode(byte header, ArraySegment<byte> body, bool isVersion5)
    {
        try
        {
            return For(isVersion5).Decode(new ReceivedMqttPacket(header, body, body.Count + 2));
        }
        catch (MqttProtocolViolationException e)
        {
            throw new MqttRefusalException(Reason.MalformedPacket, e.Message);
        }
    }

    /// <summary>Returns a packet without its payload, valid until this thread's next.</summary>
    public static ReadOnlySpan<byte> Encode(MqttPacket packet, bool isVersion5) =>
        For(isVersion5).Encode(packet).Packet;

    /// <summary>Writes a packet without a payload, and returns its size in bytes.</summary>
    public static int Write(IBufferWriter<byte> output, MqttPacket packet, bool isVersion5)
    {
        var bytes = Encode(packet, isVersion5);
        output.Write(bytes);
        return bytes.Length;
    }

    private static IMqttPacketFormatter For(bool isVersion5) =>
        (isVersion5 ? Version5 : Version3).Value!;

    private static IMqttPacketFormatter Create(MqttProtocolVersion version) =>
        MqttPacketFormatterAdapter.GetMqttPacketFormatter(version, new(4096, 65536));
}
