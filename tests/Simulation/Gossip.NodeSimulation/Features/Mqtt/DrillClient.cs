using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>
/// One connection of a <see cref="Drill"/>. It turns actions into packets, and packets into the
/// words of the scripts. With "mute" among its terms, it acknowledges nothing.
/// </summary>
internal sealed class DrillClient(PacketSocket socket, string root, Command terms)
{
    /// <summary>The longest expiry of a message in the scripts, in seconds.</summary>
    private const int ExpiryMax = 60;

    private const string Property = "property";

    private ushort _lastId = 100;
    private bool _hasLeft;

    public List<string> Arrivals { get; } = [];

    public async Task RunAsync(string client, bool hasPassword)
    {
        var expiry = terms.Has("expiry") || terms.Has("clean")
            ? terms.Duration("expiry")
            : Visit.SessionExpiry;
        var user = terms.Has("limited") ? Passwords.LimitedUser : Passwords.User;
        var password = terms.Has("wrong-password") ? [1] : Passwords.Password;
        socket.Send(new MqttConnectPacket
        {
            ClientId = client,
            CleanSession = terms.Has("clean"),
            SessionExpiryInterval = (uint)expiry.TotalSeconds,
            KeepAlivePeriod = (ushort)terms.Number("keep-alive"),
            ReceiveMaximum = (ushort)terms.Number("window"),
            Username = hasPassword ? user : null,
            Password = hasPassword ? password : null,
            WillFlag = terms.Has("will"),
            WillTopic = $"{root}x",
            WillMessage = Encoding.UTF8.GetBytes(terms.Find("will") ?? ""),
            WillQoS = MqttQualityOfServiceLevel.AtLeastOnce,
            WillDelayInterval = (uint)terms.Number("delay"),
        });
        while (await socket.TryReceiveAsync() is { } packet)
        {
            Arrivals.AddRange(Describe(packet) is { } text ? [text] : []);
            if (!terms.Has("mute") && CreateAnswer(packet) is { } answer)
            {
                socket.Send(answer);
            }
        }

        Arrivals.AddRange(_hasLeft ? [] : ["closed"]);
        Act(new("break", []));
    }

    public void Act(Command action)
    {
        if (!_hasLeft && action.Name != "break")
        {
            socket.Send(CreatePacket(action));
        }

        if (!_hasLeft && action.Name is "leave" or "break")
        {
            _hasLeft = true;
            socket.Close();
        }
    }

    private static MqttPacket? CreateAnswer(MqttPacket packet) => packet switch
    {
        MqttPublishPacket { QualityOfServiceLevel: MqttQualityOfServiceLevel.AtLeastOnce } sent =>
            new MqttPubAckPacket { PacketIdentifier = sent.PacketIdentifier },
        MqttPublishPacket { QualityOfServiceLevel: MqttQualityOfServiceLevel.ExactlyOnce } sent =>
            new MqttPubRecPacket { PacketIdentifier = sent.PacketIdentifier },
        MqttPubRecPacket sent => new MqttPubRelPacket { PacketIdentifier = sent.PacketIdentifier },
        MqttPubRelPacket sent => new MqttPubCompPacket { PacketIdentifier = sent.PacketIdentifier },
        _ => null,
    };

    private static MqttQualityOfServiceLevel QosOf(Command action) =>
        (MqttQualityOfServiceLevel)action.Number("qos");

    private MqttPacket CreatePacket(Command action) => action.Name switch
    {
        "publish" => CreatePublish(action, action.Arguments[0].Split('=')),
        "subscribe" => new MqttSubscribePacket
        {
            PacketIdentifier = ++_lastId,
            SubscriptionIdentifier = (uint)action.Number("id"),
            TopicFilters =
            [
                new()
                {
                    Topic = FilterOf(action),
                    QualityOfServiceLevel = QosOf(action),
                    NoLocal = action.Has("no-local"),
                    RetainAsPublished = action.Has("as-published"),
                    RetainHandling = (MqttRetainHandling)action.Number("retained"),
                },
            ],
        },
        "unsubscribe" => new MqttUnsubscribePacket
        {
            PacketIdentifier = ++_lastId,
            TopicFilters = [FilterOf(action)],
        },
        "leave" => new MqttDisconnectPacket
        {
            SessionExpiryInterval = (uint)action.Number("expiry"),
            ReasonCode = action.Has("with-will")
                ? MqttDisconnectReasonCode.DisconnectWithWillMessage
                : MqttDisconnectReasonCode.NormalDisconnection,
        },
        _ => throw action.Unknown(),
    };

    private MqttPublishPacket CreatePublish(Command action, string[] message) => new()
    {
        PacketIdentifier = QosOf(action) == default ? default
            : action.Has("id") ? (ushort)action.Number("id")
            : ++_lastId,
        Topic = root + message[0],
        PayloadSegment = Encoding.UTF8.GetBytes(message[1]),
        QualityOfServiceLevel = QosOf(action),
        Retain = action.Has("retain"),
        Dup = action.Has("dup"),
        MessageExpiryInterval = (uint)action.Number("expiry"),
        ContentType = action.Has("properties") ? Property : null,
        ResponseTopic = action.Has("properties") ? Property : null,
        CorrelationData = action.Has("properties") ? [1] : null,
    };

    private string FilterOf(Command action) =>
        (action.Find("share") is { } group ? $"$share/{group}/" : "") + root + action.Arguments[0];

    private string? Describe(MqttPacket packet) => packet switch
    {
        MqttConnAckPacket { ReasonCode: not 0 } or MqttConnAckPacket { ReturnCode: not 0 } =>
            "refused",
        MqttConnAckPacket answer => answer.IsSessionPresent ? "resumed" : "new",
        MqttPublishPacket sent => $"{sent.Topic.Replace(root, "", StringComparison.Ordinal)}="
            + $"{Encoding.UTF8.GetString(sent.Payload)}/{(int)sent.QualityOfServiceLevel}"
            + (sent.Dup ? " dup" : "")
            + (sent.Retain ? " retained" : "")
            + (sent.MessageExpiryInterval is > 0 and < ExpiryMax ? " aged" : "")
            + string.Concat(sent.SubscriptionIdentifiers?.Select(id => $" id={id}") ?? [])
            + (sent is { ContentType: Property, ResponseTopic: Property, CorrelationData: [1] }
                ? " properties"
                : ""),
        _ => null,
    };
}
