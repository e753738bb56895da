using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Wire;

/// <summary>Turns the bytes of one client into packets. The first must be CONNECT.</summary>
/// <param name="maxPacketBytes">
/// The most that is buffered. A larger PUBLISH is returned without its payload.
/// </param>
internal sealed class PacketReader(int maxPacketBytes)
{
    /// <summary>Anybody can send a CONNECT, so it has little more room than the largest will.
    /// </summary>
    public const int ConnectBytesMax = 80 * 1024;

    /// <summary>The size of a PUBACK without a reason code.</summary>
    public const int PlainPubAckBytes = 4;

    private const byte ConnectHeader = 0x10;
    private const byte PubAckHeader = 0x40;
    private const int FixedHeaderBytesMax = 5;

    /// <summary>Mosquitto's bridges set this bit in the protocol level of 3.1 and 3.1.1.</summary>
    private const int BridgeBit = 0x80;

    private bool _hasConnected;
    private bool _isVersion31;

    /// <summary>A PUBLISH above the limit, and how many of its bytes have not arrived yet.
    /// </summary>
    private (ClientPacket Packet, int Remaining)? _skipped;

    public bool IsVersion5 { get; private set; }

    /// <summary>Whether the rest of a PUBLISH above the limit is still to come.</summary>
    public bool IsSkipping => _skipped is not null;

    /// <summary>The start of TLS, which would otherwise pass for a very short CONNECT.</summary>
    private static ReadOnlySpan<byte> TlsHandshake => [0x16, 0x03];

    /// <summary>Removes the next packet from a buffer; returns null if it is incomplete.</summary>
    /// <exception cref="MqttRefusalException">The packet is malformed or too large.</exception>
    public ClientPacket? TryRead(ref ReadOnlySequence<byte> buffer)
    {
        if (_skipped is null)
        {
            if (TryDecode(buffer) is not { } packet)
            {
                return null;
            }

            if (packet.Bytes <= maxPacketBytes)
            {
                buffer = buffer.Slice(packet.Bytes);
                return packet;
            }

            ((MqttPublishPacket)packet.Content).Payload = default;
            _skipped = (packet, packet.Bytes);
        }

        return TryFinishSkipping(ref buffer);
    }

    /// <summary>
    /// Removes the plain PUBACKs at the start of a buffer, and returns their number. A subscriber
    /// sends little else, so they bypass the codec. <see cref="TryRead"/> reads any that it leaves.
    /// </summary>
    public int ReadPubAcks(ref ReadOnlySequence<byte> buffer, scoped Span<ushort> ids)
    {
        var bytes = _hasConnected && !IsSkipping ? buffer.FirstSpan : [];
        var count = 0;
        while (count < ids.Length && bytes is [PubAckHeader, 2, var high, var low, ..]
            && (high | low) != 0)
        {
            ids[count++] = (ushort)((high << 8) | low);
            bytes = bytes[PlainPubAckBytes..];
        }

        buffer = buffer.Slice(count * PlainPubAckBytes);
        return count;
    }

    /// <summary>
    /// Reads ahead in a copy of the buffer. Returns null also for a packet that is malformed or too
    /// large, because that is handled in its turn.
    /// </summary>
    public ClientPacket? TryPeek(ref ReadOnlySequence<byte> rest)
    {
        try
        {
            var fits = TryReadFixedHeader(rest) is var (_, start, length)
                && start + length <= maxPacketBytes;
            return fits && _skipped is null ? TryRead(ref rest) : null;
        }
        catch (MqttRefusalException)
        {
            return null;
        }
    }

    private static bool IsPublish(byte header) =>
        (MqttControlPacketType)(header >> 4) == MqttControlPacketType.Publish;

    /// <summary>Returns the name and the id of a malformed PUBLISH, if it has both.</summary>
    private static MqttPublishPacket? IdentifyPublish(byte header, ReadOnlySpan<byte> body)
    {
        var qos = (MqttQualityOfServiceLevel)((header >> 1) & 3);
        if (qos == MqttQualityOfServiceLevel.AtMostOnce
            || !BinaryPrimitives.TryReadUInt16BigEndian(body, out var nameBytes)
            || body.Length < nameBytes + (2 * sizeof(ushort)))
        {
            return null;
        }

        var fields = new FieldReader(body);
        var name = Encoding.UTF8.GetString(fields.ReadBinary());
        return fields.ReadUInt16() is > 0 and var id
            ? new() { Topic = name, QualityOfServiceLevel = qos, PacketIdentifier = id }
            : null;
    }

    /// <summary>A client expects no answer to a packet that it is still sending.</summary>
    private ClientPacket? TryFinishSkipping(ref ReadOnlySequence<byte> buffer)
    {
        var (packet, remaining) = _skipped!.Value;
        var arrived = (int)Math.Min(remaining, buffer.Length);
        buffer = buffer.Slice(arrived);
        _skipped = arrived < remaining ? (packet, remaining - arrived) : null;
        return _skipped is null ? packet : null;
    }

    /// <summary>Decodes only as much of a PUBLISH as the limit allows.</summary>
    private ClientPacket? TryDecode(in ReadOnlySequence<byte> buffer)
    {
        if (TryReadFixedHeader(buffer) is not var (header, start, length)
            || buffer.Length < Math.Min(start + length, maxPacketBytes))
        {
            return null;
        }

        var slice = buffer.Slice(start, Math.Min(length, maxPacketBytes - start));
        var body = slice.IsSingleSegment && MemoryMarshal.TryGetArray(slice.First, out var array)
            ? array
            : slice.ToArray();
        if (!_hasConnected)
        {
            ReadVersion(body);
            PacketSyntax.CheckHeader(_isVersion31 ? ConnectHeader : header);
            body = _isVersion31 ? Version31.NormalizeConnect(body) : body;
        }

        header = Normalize(header);
        try
        {
            var syntax = new PacketSyntax(body, IsVersion5);
            syntax.CheckBody(header);
            var content = Codec.Decode(header, body, IsVersion5);
            return new(content, start + length, syntax.Properties, syntax.WillProperties)
            {
                IsVersion31 = _isVersion31,
            };
        }
        catch (MqttRefusalException e) when (IsPublish(header))
        {
            throw new MqttRefusalException(e.Reason, e.Message)
            {
                Publish = IdentifyPublish(header, body),
            };
        }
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

        var header = Normalize(bytes[0]);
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
        return start + length <= limit || IsPublish(header)
            ? (bytes[0], start, length)
            : throw new MqttRefusalException(
                Reason.PacketTooLarge,
                $"A {(MqttControlPacketType)(header >> 4)} packet has {start + length} bytes, but "
                + $"the limit is {limit}.");
    }

    /// <summary>Clears the flags that mean nothing in the client's version.</summary>
    private byte Normalize(byte header)
    {
        var ignoresFlags = (MqttControlPacketType)(header >> 4) switch
        {
            // The flags of the first CONNECT are checked when its version is known.
            MqttControlPacketType.Connect => !_hasConnected || _isVersion31,

            // Mosquitto 2.0.11 ignores these in 3.1.1 too, so some firmware gets them wrong.
            MqttControlPacketType.Publish or MqttControlPacketType.PubAck
                or MqttControlPacketType.PubRec or MqttControlPacketType.PubComp
                or MqttControlPacketType.PingReq => !IsVersion5,
            _ => _isVersion31,
        };
        return ignoresFlags ? Version31.NormalizeHeader(header) : header;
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
