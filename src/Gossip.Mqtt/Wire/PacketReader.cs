using System.Buffers;
using System.Runtime.InteropServices;

namespace Gossip.Mqtt.Wire;

/// <summary>Turns the bytes of one client into packets. The first must be CONNECT.</summary>
internal sealed class PacketReader(int maxPacketBytes)
{
    /// <summary>Anybody can send a CONNECT, so it has little more room than the largest will.
    /// </summary>
    public const int ConnectBytesMax = 80 * 1024;

    private const byte ConnectHeader = 0x10;
    private const int FixedHeaderBytesMax = 5;

    /// <summary>Mosquitto's bridges set this bit in the protocol level of 3.1 and 3.1.1.</summary>
    private const int BridgeBit = 0x80;

    private const string LimitSource =
        "It follows from sizes.payload-bytes-max, or from mqtt.payload-bytes-max if that is lower.";

    private bool _hasConnected;
    private bool _isVersion31;

    public bool IsVersion5 { get; private set; }

    /// <summary>The start of TLS, which would otherwise pass for a very short CONNECT.</summary>
    private static ReadOnlySpan<byte> TlsHandshake => [0x16, 0x03];

    /// <summary>Removes the next packet from a buffer; returns null if it is incomplete.</summary>
    /// <exception cref="MqttRefusalException">The packet is malformed or too large.</exception>
    public ClientPacket? TryRead(ref ReadOnlySequence<byte> buffer)
    {
        if (TryReadFixedHeader(buffer) is not var (header, start, length)
            || buffer.Length < start + length)
        {
            return null;
        }

        var slice = buffer.Slice(start, length);
        buffer = buffer.Slice(slice.End);
        var body = slice.IsSingleSegment && MemoryMarshal.TryGetArray(slice.First, out var array)
            ? array
            : slice.ToArray();
        if (!_hasConnected)
        {
            ReadVersion(body);
            PacketSyntax.CheckHeader(_isVersion31 ? ConnectHeader : header);
            body = _isVersion31 ? Version31.NormalizeConnect(body) : body;
        }

        header = _isVersion31 ? Version31.NormalizeHeader(header) : header;
        var syntax = new PacketSyntax(body, IsVersion5);
        syntax.CheckBody(header);
        var content = Codec.Decode(header, body, IsVersion5);
        return new(content, start + length, syntax.Properties, syntax.WillProperties)
        {
            IsVersion31 = _isVersion31,
        };
    }

    private (byte Header, int BodyStart, int BodyLength)? TryReadFixedHeader(
        in ReadOnlySequence<byte> buffer)
    {
        if (buffer.IsEmpty)
        {
            return null;
        }

        Span<byte> bytes = stackalloc byte[(int)Math.Min(buffer.Length, FixedHeaderBytesMax)];
        buffer.Slice(0, bytes.Length).CopyTo(bytes);

        MqttRefusalException.ThrowIf(
            !_hasConnected && bytes.StartsWith(TlsHandshake),
            Reason.MalformedPacket, "It uses TLS at an address without TLS.");

        // The flags of the first CONNECT are checked when its version is known.
        var mayBeVersion31 = _hasConnected ? _isVersion31 : (bytes[0] & 0xF0) == ConnectHeader;
        var header = mayBeVersion31 ? Version31.NormalizeHeader(bytes[0]) : bytes[0];
        PacketSyntax.CheckHeader(header);
        MqttRefusalException.ThrowIf(
            header == ConnectHeader ? _hasConnected : !_hasConnected,
            Reason.ProtocolError, "CONNECT must be the first packet, and must not be repeated.");
        if (bytes.Length < FixedHeaderBytesMax && !bytes[1..].ContainsAnyInRange<byte>(0, 0x7F))
        {
            return null;
        }

        var fields = new FieldReader(bytes[1..]);
        var length = fields.ReadVariableInteger();
        var start = bytes.Length - fields.Remaining;
        var limit = _hasConnected ? maxPacketBytes : Math.Min(maxPacketBytes, ConnectBytesMax);
        return start + length <= limit ? (bytes[0], start, length) : throw new MqttRefusalException(
            Reason.PacketTooLarge,
            $"A packet has {start + length} bytes, but the limit is {limit}. "
            + (limit == ConnectBytesMax ? "That is the most for a CONNECT." : LimitSource));
    }

    private void ReadVersion(ReadOnlySpan<byte> connect)
    {
        var fields = new FieldReader(connect);
        var name = fields.ReadBinary();
        var level = fields.ReadByte();
        _isVersion31 = name.SequenceEqual("MQIsdp"u8) && level is 3 or (3 | BridgeBit);
        var isLater = name.SequenceEqual("MQTT"u8) && level is 4 or (4 | BridgeBit) or 5;
        MqttRefusalException.ThrowIf(
            !_isVersion31 && !isLater,
            Reason.UnsupportedVersion, "Only MQTT 3.1, 3.1.1 and 5 are supported.");
        IsVersion5 = level == 5;
        _hasConnected = true;
    }
}
