using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>A device's half of its session: the unfinished exchanges of QoS 1 and 2.</summary>
internal sealed class Exchanges(MqttFeature mqtt, Action<Visit, MqttPublishPacket> deliver)
{
    public const ushort OversizedId = ushort.MaxValue - 1;

    private static readonly Situation Repeated =
        new("mqtt: a device repeated a publish in its next connection");

    private readonly List<DeviceMessage> _outbound = [];
    private readonly HashSet<ushort> _unreleased = [];
    private (Visit, DeviceMessage)? _sentEarly;

    /// <summary>Sends a message now if the device is connected, or else after its CONNACK.
    /// </summary>
    public void Publish(Visit visit, DeviceMessage message)
    {
        _outbound.Add(message);
        if (visit.WasAccepted)
        {
            SendNextPacket(visit, message);
        }
        else if (message.IsEarly && _outbound.Count == 1)
        {
            visit.AfterConnect = () =>
            {
                _sentEarly = (visit, message);
                SendNextPacket(visit, message);
            };
        }
    }

    public void Handle(Visit visit, MqttPacket packet)
    {
        switch (packet)
        {
            case MqttConnAckPacket answer:
                Resume(visit, answer.IsSessionPresent);
                break;
            case MqttPublishPacket publish:
                Receive(visit, publish);
                break;
            case MqttPubRelPacket { PacketIdentifier: var id }:
                _unreleased.Remove(id);
                visit.Send(new MqttPubCompPacket { PacketIdentifier = id });
                break;
            case MqttPubAckPacket { PacketIdentifier: not OversizedId and var id }:
                _outbound.Remove(MarkStored(visit, id));
                break;
            case MqttPubRecPacket { PacketIdentifier: var id }:
                SendNextPacket(visit, MarkStored(visit, id));
                break;
            case MqttPubCompPacket { PacketIdentifier: var id }:
                _outbound.RemoveAll(message => message.PacketId == id);
                break;
        }
    }

    private void Resume(Visit visit, bool isSessionPresent)
    {
        if (!isSessionPresent)
        {
            _unreleased.Clear();
            _outbound.RemoveAll(message => IsDue(message) && message.SentAt is not null);
        }

        _outbound.FindAll(IsDue).ForEach(message => SendNextPacket(visit, message));

        bool IsDue(DeviceMessage message) => _sentEarly != (visit, message);
    }

    private DeviceMessage MarkStored(Visit visit, ushort id)
    {
        var message = _outbound.Single(message => message.PacketId == id);
        message.StoredAt = mqtt.World.Now;
        visit.Note($"published {message}");

        // A repeat can be acknowledged from the session alone, by a node without the message.
        if (visit.Instance is { } node && !message.WasRepeated)
        {
            mqtt.CheckReceipt(node, message.Marker, mqtt.PromisedPeers);
        }

        return message;
    }

    private void SendNextPacket(Visit visit, DeviceMessage message)
    {
        if (message.StoredAt is not null)
        {
            visit.Send(new MqttPubRelPacket { PacketIdentifier = message.PacketId });
            return;
        }

        var isRepeat = message.SentAt is not null;
        mqtt.World.Ledger.Count(Repeated, isRepeat);
        message.WasRepeated = isRepeat;
        message.SentAt ??= mqtt.World.Now;
        if (message.FollowsOversized)
        {
            visit.Send(new MqttPublishPacket
            {
                PacketIdentifier = OversizedId,
                Topic = message.Name,
                PayloadSegment = new byte[MqttFeature.PayloadBytesMax + 1],
                QualityOfServiceLevel = MqttQualityOfServiceLevel.AtLeastOnce,
            });
        }

        visit.Send(new MqttPublishPacket
        {
            PacketIdentifier = message.PacketId,
            Topic = message.Name,
            PayloadSegment = Encoding.UTF8.GetBytes(message.Marker),
            QualityOfServiceLevel = message.Qos,
            Retain = message.IsRetained,
            Dup = isRepeat,
        });
    }

    private void Receive(Visit visit, MqttPublishPacket packet)
    {
        var id = packet.PacketIdentifier;
        var isExactlyOnce = packet.QualityOfServiceLevel == MqttQualityOfServiceLevel.ExactlyOnce;
        if (!isExactlyOnce || _unreleased.Add(id))
        {
            deliver(visit, packet);
        }

        visit.Send(isExactlyOnce
            ? new MqttPubRecPacket { PacketIdentifier = id }
            : new MqttPubAckPacket { PacketIdentifier = id });
    }
}
