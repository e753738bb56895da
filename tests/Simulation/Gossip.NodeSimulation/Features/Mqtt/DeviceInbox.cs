using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Checks the messages that one device gets, across all of its connections.</summary>
internal sealed class DeviceInbox(MqttFeature mqtt, Device device)
{
    private static readonly Situation Shared = new("mqtt: a shared subscription got a message");

    private readonly HashSet<DeviceMessage> _received = [];
    private readonly HashSet<DeviceMessage> _receivedAsValue = [];

    private World World => mqtt.World;

    /// <summary>A will can be published before its client notices a fault.</summary>
    private IEnumerable<DeviceMessage> Missing =>
        from message in mqtt.Messages
        where message.SentAt > device.Session.SubscribedSince && message.StoredAt >= message.SentAt
        where !message.IsWill || !World.WasDisturbed(message.SentAt!.Value, message.StoredAt)
        where !HasArrived(message) && MayRead(message) && !MayBeUnknownReader(message)
        where !World.Copies.WasDestroyed(message.Marker) && !device.Session.WasDestroyed
        select message;

    public void Add(Visit visit, MqttPublishPacket packet)
    {
        if (mqtt.Identify(packet) is not { } message)
        {
            return;
        }

        visit.Note(packet.Retain ? $"got the value {message}" : $"got {message}");
        if (device.IsWorker)
        {
            AddShared(visit, message);
            return;
        }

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

    /// <summary>With seats, a session gets all that was acknowledged, wherever it resumes.
    /// </summary>
    public void WatchResumption(Visit visit)
    {
        if (device.IsWorker || !World.CatchUps.Applies || visit.Instance is not { } host)
        {
            return;
        }

        World.Loop.Schedule(CatchUpPromise.LatenessMax, () =>
        {
            if (visit.IsOpen && World.CatchUps.HasWorked(host, visit.BeganAt, World.Now)
                && Missing.FirstOrDefault(message => message.StoredAt < visit.BeganAt) is { } owed)
            {
                mqtt.Fail("session.incomplete", $"{visit} has resumed without {owed}.");
            }
        });
    }

    public IEnumerable<Finding> FindUnmet() =>
        from message in Missing
        select device.IsWorker
            ? mqtt.Describe("shared.lost", $"Neither {device} nor another worker got {message}.")
            : mqtt.Describe("session.lost", $"{device} never got {message}.");

    private bool HasArrived(DeviceMessage message) => device.IsWorker
        ? mqtt.SharedDeliveries.ContainsKey(message)
        : _received.Contains(message) || _receivedAsValue.Contains(message);

    private bool MayRead(DeviceMessage message) =>
        !device.IsLimited || message.Name != Passwords.HiddenName;

    /// <summary>The node of a limited worker drops what no reader that it knows may read.
    /// </summary>
    private bool MayBeUnknownReader(DeviceMessage message) => device.IsWorker && mqtt.HasPasswords
        && message.Name == Passwords.HiddenName
        && (World.WasDisturbed(device.Session.SubscribedSince!.Value)
            || World.Accidents.Include(FaultKinds.DiskLoss));

    /// <summary>A message goes to another worker if its worker leaves before it acknowledges.
    /// </summary>
    private void AddShared(Visit visit, DeviceMessage message)
    {
        World.Ledger.Count(Shared);
        if (!MayRead(message))
        {
            mqtt.Fail("forbidden", $"{visit} got {message}, which it may not read.");
        }

        if (mqtt.SharedDeliveries.TryGetValue(message, out var first)
            && !(first.Visit.EndedAt < first.At + Disturbances.Replication)
            && !message.WasRepeated && !World.Accidents.Include(~FaultKinds.Clock))
        {
            mqtt.Fail("shared-twice", $"{visit} got {message} after {first.Visit}.");
        }

        mqtt.SharedDeliveries[message] = (visit, World.Now);
    }

    private DeviceMessage? FindOvertaken(DeviceMessage message) => Missing.FirstOrDefault(
        other => other.Author == message.Author && other.SentAt < message.SentAt
            && !other.IsWill && !message.IsWill);
}
