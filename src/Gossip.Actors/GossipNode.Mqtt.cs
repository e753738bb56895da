using System.Collections.Immutable;
using System.ComponentModel;

namespace Gossip.Actors;

public sealed partial class GossipNode
{
    private ImmutableArray<IMqttClientAdministration> _mqttListeners = [];

    internal ImmutableArray<IMqttClientAdministration> MqttListeners => _mqttListeners;

    /// <summary>Makes a listener's clients available in the HTTP API. The MQTT listener calls it.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void AddMqttListener(IMqttClientAdministration listener)
    {
        ArgumentNullException.ThrowIfNull(listener);
        ImmutableInterlocked.Update(ref _mqttListeners, all => all.Add(listener));
    }

    /// <summary>Undoes <see cref="AddMqttListener"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void RemoveMqttListener(IMqttClientAdministration listener) =>
        ImmutableInterlocked.Update(ref _mqttListeners, all => all.Remove(listener));
}
