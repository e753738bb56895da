using System.Diagnostics.Metrics;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Finds a node's MQTT listeners through their metrics, so that this package does not depend on
/// Gossip.Mqtt.
/// </summary>
internal static class MqttFigures
{
    private const string Prefix = "gossip.mqtt.";

    public static void AddTo(DashboardView view, GossipNode node)
    {
        var listeners = new Dictionary<string, MqttShape>(StringComparer.Ordinal);
        Observation.Collect(node, Prefix, Record);
        foreach (var (topic, listener) in listeners)
        {
            view.Set($"mqtt/{topic}", listener, topic);
        }

        void Record(
            Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags,
            object? _)
        {
            var labels = tags.ToArray().ToDictionary(tag => tag.Key, tag => $"{tag.Value}");
            var topic = labels.GetValueOrDefault("topic", "");
            listeners.TryAdd(topic, new(topic, [], []));
            if (labels.TryGetValue("reason", out var reason))
            {
                listeners[topic].Refusals[reason] = value;
            }
            else
            {
                listeners[topic].Figures[instrument.Name[Prefix.Length..]] = value;
            }
        }
    }
}
