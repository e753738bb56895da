namespace Gossip.AspNetCore.Contracts;

/// <summary>An MQTT listener on the dashboard.</summary>
/// <param name="Topic">The topic of its messages.</param>
/// <param name="Figures">Its metrics, by their names after <c>gossip.mqtt.</c>.</param>
/// <param name="Refusals">The number of refusals for each reason.</param>
internal sealed record MqttShape(
    string Topic, Dictionary<string, long> Figures, Dictionary<string, long> Refusals);
