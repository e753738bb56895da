using System.Diagnostics.Metrics;
using Gossip.Actors;

namespace Gossip.Mqtt.Telemetry;

/// <summary>Offers a listener's status as metrics, beside those of its node.</summary>
internal sealed class MqttMeter : IDisposable
{
    private readonly Meter _meter;
    private readonly Func<MqttStatus> _status;
    private readonly KeyValuePair<string, object?> _topic;

    public MqttMeter(GossipNode node, string topic, Func<MqttStatus> status)
    {
        _meter = new(GossipNode.MeterName, null, [new("gossip.did", node.Did.ToString())], node);
        _status = status;
        _topic = new("topic", topic);
        Gauge("connections", "Connected MQTT clients.", s => s.Connections);
        Gauge("sessions", "Persistent MQTT sessions of all nodes.", s => s.Sessions);
        Gauge("subscriptions", "Subscriptions of connected MQTT clients.", s => s.Subscriptions);
        Gauge(
            "shared_subscriptions", "Shared subscriptions with a member on this node.",
            s => s.SharedSubscriptions);
        Gauge("catching_up", "MQTT clients that read from the store.", s => s.CatchingUp);
        Counter("messages.received", "Messages stored for MQTT clients.", s => s.MessagesReceived);
        Counter("messages.sent", "Messages sent to MQTT clients.", s => s.MessagesSent);
        Counter("bytes.received", "Bytes of packets from MQTT clients.", s => s.BytesReceived);
        Counter("bytes.sent", "Bytes of packets to MQTT clients.", s => s.BytesSent);
        Counter(
            "answers_without_copy", "MQTT answers that were given before a peer had a copy.",
            s => s.AnswersWithoutCopy);
        Counter("queue_overflows", "Times that a client's queue was full.", s => s.QueueOverflows);
        Counter(
            "sessions.overtaken", "MQTT sessions that retention overtook.",
            s => s.SessionsOvertaken);
        Counter(
            "offline_queues.filled", "Times that the queue of an absent MQTT client became full.",
            s => s.OfflineQueuesFilled);
        Counter(
            "shared_messages.dropped", "Shared messages that no member was allowed to read.",
            s => s.SharedMessagesDropped);
        Counter("wills", "Wills that this node published.", s => s.WillsPublished);
        Counter(
            "handovers.incomplete", "MQTT connections that began without every node's answer.",
            s => s.IncompleteHandovers);
        _meter.CreateObservableCounter(
            "gossip.mqtt.refusals",
            () => status().Refusals.Select(
                count => new Measurement<long>(count.Value, _topic, new("reason", count.Key))),
            description: "Refused MQTT connections, packets and subscriptions.");
    }

    public void Dispose() => _meter.Dispose();

    private void Gauge(string name, string description, Func<MqttStatus, long> read) =>
        _meter.CreateObservableGauge($"gossip.mqtt.{name}", Measure(read), null, description);

    private void Counter(string name, string description, Func<MqttStatus, long> read) =>
        _meter.CreateObservableCounter($"gossip.mqtt.{name}", Measure(read), null, description);

    private Func<Measurement<long>> Measure(Func<MqttStatus, long> read) =>
        () => new(read(_status()), _topic);
}
