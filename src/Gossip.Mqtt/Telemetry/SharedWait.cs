using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Telemetry;

/// <summary>Describes for whom a shared subscription keeps messages. It is safe to log.</summary>
internal sealed record SharedWait(string Filter, string Awaited, string Remedy)
{
    public static SharedWait ForClient(string filter, ClientKey client) => new(
        MqttLog.Printable(filter), $"the absent MQTT client {client}",
        "Connect the client. If it does not return, delete its session with: gossip mqtt clients "
        + "delete-session");

    public static SharedWait ForNode(string filter, string node) => new(
        MqttLog.Printable(filter), $"the silent node {node}",
        "Start or reconnect the node. If it does not return, remove it with: gossip peers remove");
}
