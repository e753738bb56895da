using System.ComponentModel;
using Gossip.Actors.Packages;

namespace Gossip.Actors;

public sealed partial class GossipNode
{
    internal MqttHooks Mqtt => _services.Mqtt;

    /// <inheritdoc cref="MqttHooks.AddListener"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void AddMqttListener(IMqttClientAdministration listener) => Mqtt.AddListener(listener);

    /// <inheritdoc cref="MqttHooks.RemoveListener"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void RemoveMqttListener(IMqttClientAdministration listener) =>
        Mqtt.RemoveListener(listener);

    /// <inheritdoc cref="MqttHooks.NoteTopic"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void NoteMqttTopic(string topic) => Mqtt.NoteTopic(topic);
}
