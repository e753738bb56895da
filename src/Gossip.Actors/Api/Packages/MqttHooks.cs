using System.Collections.Immutable;

namespace Gossip.Actors.Api.Packages;

/// <summary>What the MQTT package has told a node about its listeners and their topics.</summary>
internal sealed class MqttHooks(GossipNode node)
{
    private ImmutableArray<IMqttClientAdministration> _listeners = [];

    public ImmutableArray<IMqttClientAdministration> Listeners => _listeners;

    public static MqttHooks Of(GossipNode node) => node.Mqtt;

    /// <summary>Makes a listener's clients available in the HTTP API.</summary>
    public void AddListener(IMqttClientAdministration listener)
    {
        ArgumentNullException.ThrowIfNull(listener);
        ImmutableInterlocked.Update(ref _listeners, all => all.Add(listener));
    }

    /// <summary>Removes a listener's clients from the HTTP API.</summary>
    public void RemoveListener(IMqttClientAdministration listener) =>
        ImmutableInterlocked.Update(ref _listeners, all => all.Remove(listener));

    /// <summary>
    /// Tells the node that the subjects of a topic are those of MQTT names, so that it warns about
    /// readers whose subject patterns contain a slash.
    /// </summary>
    public void NoteTopic(string topic) =>
        node.Incoming.Patterns.AddMqttTopic(node.Resolve(topic).Name);
}
