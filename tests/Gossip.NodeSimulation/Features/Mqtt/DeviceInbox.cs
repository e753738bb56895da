using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Checks the messages that one device gets, across all of its connections.</summary>
internal sealed class DeviceInbox(MqttFeature mqtt, Device device)
{
    private readonly HashSet<DeviceMessage> _received = [];
    private readonly HashSet<DeviceMessage> _receivedAsValue = [];

    private World World => mqtt.World;

    /// <summary>A will can be published before its client notices a fault.</summary>
    private IEnumerable<DeviceMessage> Missing =>
        from message in mqtt.Messages
        where message.SentAt > device.Session.SubscribedSince && message.StoredAt >= message.SentAt
        where !message.IsWill || !World.WasDisturbed(message.SentAt!.Value, message.StoredAt)
        where !_received.Contains(message) && !_receivedAsValue.Contains(message)
        where !World.Copies.WasDestroyed(message.Marker) && !device.Session.WasDestroyed
        select message;

    public void Add(Visit visit, MqttPublishPacket packet)
    {
        if (mqtt.Identify(packet) is not { } message)
        {
            return;
        }

        visit.Note(packet.Retain ? $"got the value {message}" : $"got {message}");
        var isNew = (packet.Retain ? _receivedAsValue : _received).Add(message);
        if (packet.Retain || World.Accidents.Include(~FaultKinds.Clock))
        {
            return;
        }

        if (!isNew && packet.QualityOfServiceLevel == MqttQualityOfServiceLevel.ExactlyOnce)
        {
            mqtt.Fail("duplicate", $"{visit} got {message} twice with QoS 2.");
        }

        if (World.Accidents.Kinds == FaultKinds.None && FindOvertaken(message) is { } earlier)
        {
            mqtt.Fail("order", $"{visit} got {message} before {earlier}.");
        }
    }

    public IEnumerable<Finding> FindUnmet() =>
        from message in Missing
        select mqtt.Describe("session.lost", $"{device} never got {message}.");

    private DeviceMessage? FindOvertaken(DeviceMessage message) => Missing.FirstOrDefault(
        other => other.Author == message.Author && other.SentAt < message.SentAt
            && !other.IsWill && !message.IsWill);
}
