using System.Text;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Sessions;

/// <summary>Checks the messages of one connection, and resolves their topic aliases.</summary>
internal sealed class PublishRules(ClientKey client, ClientRights rights, MqttOptions options)
{
    /// <summary>The most unanswered messages of a client, which share one write to disk.</summary>
    public const ushort ReceiveMaximum = 1024;

    /// <summary>Each alias keeps a name in memory while the client is connected.</summary>
    public const ushort AliasesMax = 16;

    private string?[]? _aliases;

    /// <summary>Messages without properties share their headers while the QoS stays.</summary>
    private (MqttQualityOfServiceLevel Qos, Dictionary<string, string>? Headers) _plain;

    /// <summary>The name of the last message that was allowed.</summary>
    public string? LastName { get; private set; }

    public string TooLarge =>
        $"A payload is larger than {options.MaxPayloadBytes} bytes, or its packet is larger than "
        + $"{options.MaxPacketBytes}. The limit is sizes.payload-bytes-max, or "
        + "mqtt.payload-bytes-max if that is lower.";

    public bool IsTooLarge(MqttPublishPacket packet, int packetBytes) =>
        packet.Payload.Length > options.MaxPayloadBytes || packetBytes > options.MaxPacketBytes;

    /// <summary>Says why <see cref="Read"/> has returned null for a name.</summary>
    public (Reason Reason, string Detail) ExplainRefusalOf(string name) => IsTooLong(name)
        ? (Reason.NameInvalid, "The name is longer than mqtt.name-bytes-max.")
        : (Reason.NotAuthorized, "It may not publish under that name.");

    /// <summary>Returns null if the name is too long or forbidden, and for a reply.</summary>
    /// <exception cref="MqttRefusalException">The message breaks the protocol.</exception>
    public ClientMessage? Read(MqttPublishPacket packet, PropertySet present)
    {
        if (present.Has(MqttPropertyId.TopicAlias))
        {
            packet.Topic = ResolveAlias(packet);
        }

        var name = packet.Topic;
        if (!TopicFilter.IsValidName(name))
        {
            throw Violation(
                packet, Reason.NameInvalid, "A topic name is empty or contains a wildcard.");
        }

        if (ReplyNames.Includes(name) || IsTooLong(name) || !rights.Allows(name)
            || SystemNames.IsReadOnly(name))
        {
            return null;
        }

        LastName = packet.Topic;
        return ClientMessage.Of(packet, present, HeadersOf(packet, present));
    }

    /// <summary>Returns null if the will is dropped.</summary>
    /// <exception cref="MqttRefusalException">The will is invalid or not allowed.</exception>
    public ClientMessage? ReadWill(MqttConnectPacket connect, PropertySet present)
    {
        var packet = new MqttPublishPacket
        {
            Topic = connect.WillTopic,
            PayloadSegment = connect.WillMessage,
            QualityOfServiceLevel = connect.WillQoS,
            Retain = connect.WillRetain,
            ContentType = connect.WillContentType,
            CorrelationData = connect.WillCorrelationData,
            MessageExpiryInterval = connect.WillMessageExpiryInterval,
            PayloadFormatIndicator = connect.WillPayloadFormatIndicator,
            ResponseTopic = connect.WillResponseTopic,
            UserProperties = connect.WillUserProperties,
        };
        MqttRefusalException.ThrowIf(
            packet.Payload.Length > options.MaxPayloadBytes, Reason.PacketTooLarge, TooLarge);
        var will = Read(packet, present);
        MqttRefusalException.ThrowIf(
            will is null && !MayIgnoreWillTo(packet.Topic),
            Reason.NotAuthorized, "The client may not publish under the name of its will.");
        return will;
    }

    private static MqttRefusalException Violation(
        MqttPublishPacket packet, Reason reason, string detail) =>
        new(reason, detail) { Publish = packet };

    private bool IsTooLong(string name) => Encoding.UTF8.GetByteCount(name) > options.MaxNameBytes;

    /// <summary>
    /// Mosquitto admits a client with such a will, so a refusal would lock it out. A bridge, for
    /// example, has a will in $SYS.
    /// </summary>
    private bool MayIgnoreWillTo(string name) =>
        rights.HasAcl || SystemNames.Includes(name) || IsTooLong(name);

    private Dictionary<string, string> HeadersOf(MqttPublishPacket packet, PropertySet present)
    {
        if (present != default)
        {
            return ClientMessage.HeadersOf(packet, client);
        }

        if (_plain.Headers is null || _plain.Qos != packet.QualityOfServiceLevel)
        {
            _plain = (packet.QualityOfServiceLevel, ClientMessage.HeadersOf(packet, client));
        }

        return _plain.Headers;
    }

    private string ResolveAlias(MqttPublishPacket packet)
    {
        var (alias, name) = (packet.TopicAlias, packet.Topic);
        if (alias is 0 or > AliasesMax)
        {
            throw Violation(packet, Reason.AliasInvalid, "A topic alias is out of range.");
        }

        _aliases ??= new string[AliasesMax];
        if (name.Length > 0)
        {
            // A name that is cut here is still too long, but takes less memory.
            _aliases[alias - 1] = name[..Math.Min(name.Length, MqttNames.KeyBytesMax + 1)];
        }

        return _aliases[alias - 1]
            ?? throw Violation(packet, Reason.ProtocolError, "A topic alias is unknown.");
    }
}
