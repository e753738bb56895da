using System.Text;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Sessions;

/// <summary>What the listener grants in answer to a CONNECT.</summary>
internal sealed class ConnectionTerms
{
    /// <summary>Far more than the 23 bytes that MQTT requires, and short enough for a key.
    /// </summary>
    public const int ClientIdBytesMax = 256;

    private readonly MqttOptions _options;
    private readonly bool _isIdAssigned;
    private readonly bool _isExpiryCut;
    private readonly bool _isKeepAliveCut;
    private readonly bool _isVersion31;

    /// <exception cref="MqttRefusalException">The request cannot be granted.</exception>
    public ConnectionTerms(
        ClientPacket packet, bool isVersion5, string clientId, MqttAccess access,
        MqttOptions options)
    {
        var connect = (MqttConnectPacket)packet.Content;
        _options = options;
        _isIdAssigned = clientId != connect.ClientId;
        _isVersion31 = packet.IsVersion31;
        ConnectBytes = packet.Bytes;
        IsBridge = connect.TryPrivate;
        Client = new(access.Name, clientId);
        var acl = access.Acl;
        Publishing = new(
            Client, new(access.Publish, Client, acl is null ? null : () => acl().Publish), options);
        Reading = new(access.Subscribe, Client, acl is null ? null : () => acl().Subscribe);
        IsCleanStart = connect.CleanSession;
        Format = new(
            isVersion5, connect.MaximumPacketSize > 0 ? connect.MaximumPacketSize : uint.MaxValue);
        ReceiveMaximum = connect.ReceiveMaximum > 0 ? connect.ReceiveMaximum : ushort.MaxValue;

        var expiry = isVersion5 || IsCleanStart ? connect.SessionExpiryInterval : uint.MaxValue;
        Expiry = LimitExpiry(expiry);
        _isExpiryCut = Expiry.TotalSeconds < expiry;

        KeepAlive = TimeSpan.FromSeconds(connect.KeepAlivePeriod);
        if (isVersion5 && options.MaxKeepAlive is { } longest
            && (KeepAlive == TimeSpan.Zero || KeepAlive > longest))
        {
            KeepAlive = longest;
            _isKeepAliveCut = true;
        }

        Will = connect.WillFlag ? Publishing.ReadWill(connect, packet.WillProperties) : null;
        IgnoredWillName = connect.WillFlag && Will is null ? connect.WillTopic : null;
        WillDelay = TimeSpan.FromSeconds(connect.WillDelayInterval);
    }

    public ClientKey Client { get; }

    public PublishRules Publishing { get; }

    public ClientRights Reading { get; }

    public bool IsCleanStart { get; }

    /// <summary>Whether the client is another broker, which says so in its protocol level.
    /// </summary>
    public bool IsBridge { get; }

    /// <summary>The size of the CONNECT.</summary>
    public int ConnectBytes { get; }

    public PacketFormat Format { get; }

    /// <summary>The number by which CONNECT names the version of MQTT.</summary>
    public byte ProtocolLevel => (byte)(Format.IsVersion5 ? 5 : _isVersion31 ? 3 : 4);

    public int ReceiveMaximum { get; }

    public TimeSpan Expiry { get; }

    /// <summary>Zero turns the check off.</summary>
    public TimeSpan KeepAlive { get; }

    public ClientMessage? Will { get; }

    /// <summary>The name of a will that is ignored because of that name, or null.</summary>
    public string? IgnoredWillName { get; }

    public TimeSpan WillDelay { get; }

    /// <summary>Checks what does not depend on who the client is.</summary>
    /// <exception cref="MqttRefusalException">The request cannot be granted.</exception>
    public static void Check(MqttConnectPacket connect)
    {
        MqttRefusalException.ThrowIf(
            connect.AuthenticationMethod is not null || connect.AuthenticationData is not null,
            Reason.BadAuthenticationMethod, "Enhanced authentication is not supported.");
        MqttRefusalException.ThrowIf(
            Encoding.UTF8.GetByteCount(connect.ClientId) > ClientIdBytesMax,
            Reason.ClientIdInvalid, $"A client id has more than {ClientIdBytesMax} bytes.");
    }

    /// <summary>Returns the session's expiry, which a DISCONNECT can change.</summary>
    /// <exception cref="MqttRefusalException">The change is not allowed.</exception>
    public TimeSpan ExpiryAfter(MqttDisconnectPacket packet, PropertySet present)
    {
        MqttRefusalException.ThrowIf(
            Expiry == TimeSpan.Zero && packet.SessionExpiryInterval > 0,
            Reason.ProtocolError, "DISCONNECT cannot make a session persistent.");
        return present.Has(MqttPropertyId.SessionExpiryInterval)
            ? LimitExpiry(packet.SessionExpiryInterval)
            : Expiry;
    }

    /// <summary>
    /// A member of a shared subscription needs the right to all of its messages, because the other
    /// members do not get those that it is given. An ACL file only has to allow some of them, and
    /// refuses no other subscription, because its devices were written for Mosquitto.
    /// </summary>
    public bool MaySubscribe(string filter) => TopicFilter.IsShared(filter)
        ? Reading.AllowsAllOf(TopicFilter.WithoutShare(filter))
            && Reading.AclAllowsSomeOf(TopicFilter.WithoutShare(filter))
        : Reading.AllowsSomeOf(filter);

    public MqttConnAckPacket ToConnAck(bool isSessionPresent) => new()
    {
        // Version 3.1 has no such flag.
        IsSessionPresent = isSessionPresent && !_isVersion31,
        AssignedClientIdentifier = _isIdAssigned ? Client.Id : null,
        SessionExpiryInterval = _isExpiryCut ? (uint)Expiry.TotalSeconds : 0,
        ServerKeepAlive = (ushort)(_isKeepAliveCut ? KeepAlive.TotalSeconds : 0),
        ReceiveMaximum = PublishRules.ReceiveMaximum,
        TopicAliasMaximum = PublishRules.AliasesMax,
        MaximumPacketSize = (uint)_options.MaxPacketBytes,
        MaximumQoS = MqttQualityOfServiceLevel.ExactlyOnce,
        RetainAvailable = true,
        SharedSubscriptionAvailable = true,
        SubscriptionIdentifiersAvailable = true,
        WildcardSubscriptionAvailable = true,
    };

    private TimeSpan LimitExpiry(uint seconds) =>
        TimeSpan.FromSeconds(Math.Min(seconds, (long)_options.MaxSessionExpiry.TotalSeconds));
}
