using MQTTnet.Protocol;

namespace Gossip.Mqtt.Wire;

/// <summary>
/// Turns a packet of MQTT 3.1 into its equivalent in 3.1.1. Version 3.1 ignores the bits that it
/// does not use, and also sets DUP in a repeated SUBSCRIBE, UNSUBSCRIBE or PUBREL.
/// </summary>
internal static class Version31
{
    private const int ReservedFlag = 0x01;
    private const int WillFlag = 0x04;
    private const int WillOptions = 0x38;
    private const int PasswordFlag = 0x40;
    private const int UserFlag = 0x80;

    public static byte NormalizeHeader(byte header) =>
        (byte)((MqttControlPacketType)(header >> 4) switch
        {
            MqttControlPacketType.Publish => (header & 0b0110) == 0 ? header & ~0b1000 : header,
            MqttControlPacketType.PubRel or MqttControlPacketType.Subscribe
                or MqttControlPacketType.Unsubscribe => (header & 0xF0) | 2,
            _ => header & 0xF0,
        });

    /// <summary>Returns a copy of a CONNECT's body without the flags that mean nothing.</summary>
    /// <exception cref="MqttRefusalException">It is malformed, or has no client id.</exception>
    public static byte[] NormalizeConnect(ReadOnlySpan<byte> body)
    {
        var fields = new FieldReader(body);
        fields.ReadBinary();
        fields.ReadByte();
        var flagsAt = body.Length - fields.Remaining;
        var flags = fields.ReadByte() & ~ReservedFlag;
        fields.ReadUInt16();
        MqttRefusalException.ThrowIf(
            fields.ReadBinary().IsEmpty, Reason.ClientIdInvalid, "MQTT 3.1 needs a client id.");
        if ((flags & WillFlag) == 0)
        {
            flags &= ~WillOptions;
        }
        else
        {
            fields.ReadBinary();
            fields.ReadBinary();
        }

        // For the sake of version 3.0, the packet's length overrules these two flags.
        if ((flags & UserFlag) != 0 && fields.Remaining > 0)
        {
            fields.ReadBinary();
            flags &= fields.Remaining > 0 ? ~0 : ~PasswordFlag;
        }
        else if ((flags & UserFlag) != 0)
        {
            flags &= ~(UserFlag | PasswordFlag);
        }

        var copy = body.ToArray();
        copy[flagsAt] = (byte)flags;
        return copy;
    }
}
