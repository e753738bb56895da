using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Checks that new subscribers at all nodes get the newest retained messages.</summary>
internal sealed class RetainedCheck(MqttFeature mqtt)
{
    /// <summary>MQTT does not mark the last retained message, so a reader waits this long.
    /// </summary>
    public static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(1);

    private static readonly Situation ReplacedByWill =
        new("mqtt: a new subscriber got a will as the retained message");

    private readonly Dictionary<Machine, Reading> _readings = [];
    private int _readers;

    private World World => mqtt.World;

    public async Task ReadAsync(Machine machine, Command step)
    {
        var visit = new Visit(mqtt, $"reader-{++_readers}", machine, step);
        var reading = new Reading(visit);
        _readings.Remove(machine);
        visit.EndAfter(ReadingTime, Departure.Clean);
        await visit.RunAsync(packet => Handle(reading, packet));
        visit.Note($"has read {reading}");
        if (reading.HasSubscribed && !World.WasDisturbed(visit.BeganAt, World.Now))
        {
            FindOutdated(reading).ToList().ForEach(World.Ledger.Add);
        }

        _readings[machine] = reading;
    }

    public IEnumerable<Finding> FindUnmet()
    {
        var readings = _readings.Values
            .Where(read => read.HasSubscribed && mqtt.Machines.Contains(read.Visit.Machine))
            .ToList();
        var unread = mqtt.Machines.Except(readings.Select(reading => reading.Visit.Machine))
            .Select(machine => mqtt.Describe("unavailable", $"{machine} takes no subscriber."));
        var diverged =
            from reading in readings
            where !reading.Values.SequenceEqual(readings[0].Values)
            select mqtt.Describe(
                "retained-diverged",
                $"{reading.Visit} got {reading}, but {readings[0].Visit} got {readings[0]}.");
        return unread.Concat(diverged).Concat(readings.SelectMany(FindOutdated));
    }

    private void Handle(Reading reading, MqttPacket packet)
    {
        switch (packet)
        {
            case MqttConnAckPacket:
                reading.Visit.Subscribe(MqttQualityOfServiceLevel.AtMostOnce, "plant/#");
                break;
            case MqttSubAckPacket:
                reading.HasSubscribed = true;
                break;
            case MqttPublishPacket sent when mqtt.Identify(sent) is { IsRetained: true } value:
                reading.Values[value.Name] = value;
                World.Ledger.Count(ReplacedByWill, value.IsWill && sent.Retain);
                break;
        }
    }

    private IEnumerable<Finding> FindOutdated(Reading reading) =>
        from message in mqtt.Messages
        where message.IsRetained && !World.Copies.WasDestroyed(message.Marker)
        where message.StoredAt + Disturbances.Replication < reading.Visit.BeganAt
        let value = reading.Values.GetValueOrDefault(message.Name)
        where value is null ? !MayBeDestroyed(message) : MustReplace(message, value)
        where !WasLostWithSuccessor(message)
        select mqtt.Describe(
            message.IsWill ? "will-not-retained" : "retained-outdated",
            $"{reading.Visit} got {value?.Marker ?? "nothing"} instead of {message}.");

    /// <summary>The marker of a will is also in its session, so disks do not show its loss.
    /// </summary>
    private bool MayBeDestroyed(DeviceMessage message) =>
        message.IsWill && World.Accidents.Include(FaultKinds.DiskLoss);

    private bool WasLostWithSuccessor(DeviceMessage message) => mqtt.Messages.Any(
        other => other.IsRetained && other.Name == message.Name && !MustReplace(message, other)
            && World.Copies.WasLostWith(other.Marker, message.Marker, message.StoredAt));

    private bool MustReplace(DeviceMessage newer, DeviceMessage older)
    {
        if (older is not { SentAt: { } since, StoredAt: { } storedAt }
            || !(storedAt + Disturbances.Replication < newer.SentAt))
        {
            return false;
        }

        // Between nodes that are apart, clocks decide. Wills, and messages that have waited at a
        // node, then have no certain time.
        var hasCertainTimes = !newer.IsWill && !older.IsWill
            && !World.Accidents.Include(FaultKinds.Clock)
            && !World.Accidents.Include(FaultKinds.Slowdown, since: newer.SentAt.Value);
        return newer != older && (hasCertainTimes || !World.WasDisturbed(since, newer.StoredAt));
    }

    private sealed class Reading(Visit visit)
    {
        public Visit Visit => visit;

        public bool HasSubscribed { get; set; }

        public SortedDictionary<string, DeviceMessage> Values { get; } =
            new(StringComparer.Ordinal);

        public override string ToString() => $"[{string.Join(' ', Values.Values)}]";
    }
}
