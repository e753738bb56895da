using MQTTnet.Protocol;
using static Gossip.Mqtt.Wire.FieldReader;

namespace Gossip.Mqtt.Wire;

/// <summary>
/// Checks what the codec lets pass: flags, QoS 3, invalid UTF-8, repeated properties, forbidden
/// zeros and surplus bytes. The codec checks which properties a packet may have.
/// </summary>
internal ref struct PacketSyntax(ReadOnlySpan<byte> body, bool isVersion5)
{
    private FieldReader _fields = new(body);

    public PropertySet Properties { get; private set; }

    public PropertySet WillProperties { get; private set; }

    /// <summary>Checks the first byte of a packet, so that no more is buffered in vain.</summary>
    public static void CheckHeader(byte header) => Require(
        (MqttControlPacketType)(header >> 4) switch
        {
            MqttControlPacketType.Publish => (header & 0b0110) != 0b0110
                && (header & 0b1110) != 0b1000,
            MqttControlPacketType.PubRel or MqttControlPacketType.Subscribe
                or MqttControlPacketType.Unsubscribe => (header & 0x0F) == 2,
            MqttControlPacketType.Connect or MqttControlPacketType.PubAck
                or MqttControlPacketType.PubRec or MqttControlPacketType.PubComp
                or MqttControlPacketType.PingReq
                or MqttControlPacketType.Disconnect => (header & 0x0F) == 0,
            _ => false,
        },
        "A packet has a type or flags that a client may not send.");

    public void CheckBody(byte header)
    {
        switch ((MqttControlPacketType)(header >> 4))
        {
            case MqttControlPacketType.Connect:
                CheckConnect();
                break;
            case MqttControlPacketType.Publish:
                CheckPublish(hasId: (header & 0b0110) != 0);
                return;
            case MqttControlPacketType.Subscribe:
                CheckFilters(haveOptions: true);
                break;
            case MqttControlPacketType.Unsubscribe:
                CheckFilters(haveOptions: false);
                break;
            case MqttControlPacketType.Disconnect:
                CheckOptionalReason();
                break;
            case not MqttControlPacketType.PingReq:
                CheckId();
                CheckOptionalReason();
                break;
        }

        Require(_fields.Remaining == 0, "A packet has bytes after its last field.");
    }

    private static bool IsValidValue(MqttPropertyId id, ref FieldReader fields)
    {
        switch (id)
        {
            case MqttPropertyId.PayloadFormatIndicator or MqttPropertyId.RequestProblemInformation
                or MqttPropertyId.RequestResponseInformation:
                return fields.ReadByte() <= 1;
            case MqttPropertyId.ReceiveMaximum:
                return fields.ReadUInt16() > 0;
            case MqttPropertyId.MaximumPacketSize:
                return fields.ReadUInt32() > 0;
            case MqttPropertyId.SubscriptionIdentifier:
                return fields.ReadVariableInteger() > 0;
            case MqttPropertyId.ResponseTopic:
                return !fields.ReadText().ContainsAny("+#"u8);
            case MqttPropertyId.TopicAlias or MqttPropertyId.TopicAliasMaximum:
                fields.ReadUInt16();
                return true;
            case MqttPropertyId.MessageExpiryInterval or MqttPropertyId.SessionExpiryInterval
                or MqttPropertyId.WillDelayInterval:
                fields.ReadUInt32();
                return true;
            case MqttPropertyId.CorrelationData or MqttPropertyId.AuthenticationData:
                fields.ReadBinary();
                return true;
            case MqttPropertyId.ContentType or MqttPropertyId.AuthenticationMethod
                or MqttPropertyId.ReasonString or MqttPropertyId.ServerReference:
                fields.ReadText();
                return true;
            case MqttPropertyId.UserProperty:
                fields.ReadText();
                fields.ReadText();
                return true;
            default:
                return false;
        }
    }

    private void CheckConnect()
    {
        _fields.ReadText();
        _fields.ReadByte();
        var flags = _fields.ReadByte();
        var hasWill = (flags & 0x04) != 0;
        var hasPassword = (flags & 0x40) != 0;
        var hasUser = (flags & 0x80) != 0;
        Require(
            (flags & 1) == 0 && (hasWill ? (flags & 0x18) != 0x18 : (flags & 0x38) == 0)
                && (isVersion5 || hasUser || !hasPassword),
            "The flags of CONNECT are invalid.");
        _fields.ReadUInt16();
        Properties = ReadProperties();
        MqttRefusalException.ThrowIf(
            _fields.ReadText().IsEmpty && !isVersion5 && (flags & 0x02) == 0,
            Reason.ClientIdInvalid, "A persistent session needs a client id.");
        if (hasWill)
        {
            WillProperties = ReadProperties();
            _fields.ReadText();
            _fields.ReadBinary();
        }

        if (hasUser)
        {
            _fields.ReadText();
        }

        if (hasPassword)
        {
            _fields.ReadBinary();
        }
    }

    private void CheckPublish(bool hasId)
    {
        _fields.ReadText();
        if (hasId)
        {
            CheckId();
        }

        // Like Mosquitto, the listener ignores the subscription identifier of a forwarded message.
        Properties = ReadProperties();
    }

    private void CheckFilters(bool haveOptions)
    {
        CheckId();
        Properties = ReadProperties();
        do
        {
            _fields.ReadText();
            var options = haveOptions ? _fields.ReadByte() : 0;
            Require(
                (options & 3) != 3 && options < (isVersion5 ? 0x30 : 3),
                "The options of a subscription are invalid.");
        }
        while (_fields.Remaining > 0);
    }

    private void CheckId() => Require(_fields.ReadUInt16() != 0, "A packet id is 0.");

    private void CheckOptionalReason()
    {
        if (isVersion5 && _fields.Remaining > 0)
        {
            _fields.ReadByte();
            Properties = _fields.Remaining > 0 ? ReadProperties() : default;
        }
    }

    private PropertySet ReadProperties()
    {
        PropertySet present = default;
        var length = isVersion5 ? _fields.ReadVariableInteger() : 0;
        var fields = new FieldReader(_fields.ReadBytes(length));
        while (fields.Remaining > 0)
        {
            var id = (MqttPropertyId)fields.ReadByte();
            Require(IsValidValue(id, ref fields), "A property is unknown or has an invalid value.");
            Require(id == MqttPropertyId.UserProperty || !present.Has(id), "A property repeats.");
            present = present.With(id);
        }

        return present;
    }
}
