using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Messages;

/// <summary>A stored message in MQTT's terms. All its subscribers share it and its encodings.
/// </summary>
internal sealed class Publication(
    string name, ReadOnlyMemory<byte> payload, IReadOnlyDictionary<string, string> headers)
{
    /// <summary>The packet before its payload, for each version with and without an id.</summary>
    private readonly byte[]?[] _heads = new byte[4][];

    private readonly int _nameBytes = Encoding.UTF8.GetByteCount(name);

    public string Name => name;

    public ReadOnlyMemory<byte> Payload => payload;

    public IReadOnlyDictionary<string, string> Headers => headers;

    public int Qos { get; private init; } = QosIn(headers);

    public bool IsRetained { get; init; }

    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>About how many bytes it has.</summary>
    public int Size => field > 0 ? field : field = SizeOf(payload.Length, headers);

    /// <summary>An application's message has QoS 1 unless it says otherwise.</summary>
    public static int QosIn(IReadOnlyDictionary<string, string> headers) =>
        headers.GetValueOrDefault(MqttHeaders.Qos) switch { "0" => 0, "2" => 2, _ => 1 };

    /// <summary>Returns null for a message without a valid MQTT name.</summary>
    public static Publication? Of<T>(Message<T> message, ReadOnlyMemory<byte> payload)
        where T : notnull => MqttNames.Of(message) is { } name
        ? new(name, payload, message.Headers)
        {
            IsRetained = message.Headers.GetValueOrDefault(LatestHeaders.Key) == name,
            ExpiresAt = message.ExpiresAt,
        }
        : null;

    /// <summary>
    /// Does the same for a message of the memory topic. Whatever its headers say, it is not
    /// retained and has QoS 0, because no session could get it again.
    /// </summary>
    public static Publication? OfMemory<T>(Message<T> message, ReadOnlyMemory<byte> payload)
        where T : notnull => MqttNames.Of(message) is { } name
        ? new(name, payload, message.Headers) { Qos = 0, ExpiresAt = message.ExpiresAt }
        : null;

    /// <summary>Returns null for a value that is empty, or whose key is not its MQTT name.
    /// </summary>
    public static Publication? Of(LatestValue<ReadOnlyMemory<byte>>? value) =>
        value is { Value.IsEmpty: false }
        && MqttNames.Of(value.Subject, value.Headers, value.Key) == value.Key
            ? new(value.Key, value.Value, value.Headers)
            {
                IsRetained = true,
                ExpiresAt = value.Expires,
            }
            : null;

    /// <summary>Copies a message out of its entry. Returns null if it has no MQTT name.</summary>
    public static Publication? Of(Actors.Protocol.Payload stored, DateTimeOffset? expiresAt)
    {
        var headers = stored.Headers.DistinctBy(header => header.Key).ToDictionary();
        var subject = headers.GetValueOrDefault(MqttNames.SubjectHeader);
        return MqttNames.Of(subject, headers) is { } name
            ? new(name, stored.Data.ToArray(), headers) { ExpiresAt = expiresAt }
            : null;
    }

    /// <summary>Writes a PUBLISH, or returns false if it is too large for the client.</summary>
    public bool TryWrite(
        IBufferWriter<byte> output, in PublishFields fields, PacketFormat format,
        DateTimeOffset now)
    {
        var isIndividual = format.IsVersion5 && (fields.SubscriptionIds, ExpiresAt) != (null, null);
        var variant = (format.IsVersion5 ? 2 : 0) + (fields.Qos > 0 ? 1 : 0);
        var head = isIndividual
            ? EncodeHead(fields, format.IsVersion5, now)
            : _heads[variant] ??= EncodeHead(fields, format.IsVersion5, now).ToArray();
        if (head.Length + payload.Length > format.MaxBytes)
        {
            return false;
        }

        var target = output.GetSpan(head.Length);
        head.CopyTo(target);
        target[0] = fields.FirstByte;
        if (fields.Qos > 0)
        {
            // The id follows the first byte, the remaining length, the name's length and the name.
            var lengthBytes = head[1..].IndexOfAnyInRange<byte>(0, 0x7F) + 1;
            var offset = 1 + lengthBytes + 2 + _nameBytes;
            BinaryPrimitives.WriteUInt16BigEndian(target[offset..], fields.PacketId);
        }

        output.Advance(head.Length);
        output.Write(payload.Span);
        return true;
    }

    private static int SizeOf(int payloadBytes, IReadOnlyDictionary<string, string> headers) =>
        payloadBytes + headers.Sum(header => header.Key.Length + header.Value.Length);

    private ReadOnlySpan<byte> EncodeHead(PublishFields fields, bool isVersion5, DateTimeOffset now)
    {
        var packet = new MqttPublishPacket
        {
            Topic = name,
            Payload = new(payload),
            QualityOfServiceLevel = (MqttQualityOfServiceLevel)fields.Qos,
            PacketIdentifier = fields.PacketId,
            SubscriptionIdentifiers = fields.SubscriptionIds,
            MessageExpiryInterval = ExpiresAt - now is { } left
                ? (uint)Math.Clamp(Math.Ceiling(left.TotalSeconds), 1, uint.MaxValue)
                : 0,
        };
        if (isVersion5)
        {
            PropertyHeaders.Restore(headers, packet);
        }

        return Codec.Encode(packet, isVersion5);
    }
}
