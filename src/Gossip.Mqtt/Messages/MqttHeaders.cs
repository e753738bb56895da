using System.Globalization;
using Gossip.Actors;
using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Messages;

/// <summary>The headers in which a message keeps what MQTT says about it.</summary>
internal static class MqttHeaders
{
    public const string Qos = "mqtt-qos";
    public const string ClientId = "mqtt-client";
    public const string User = "mqtt-user";

    /// <summary>The MQTT name, if it is too long for a subject.</summary>
    public const string Name = "mqtt-name";

    /// <summary>The publisher's connection, in retained messages and wills.</summary>
    public const string Connection = "mqtt-connection";

    /// <summary>Marks a retained message that was copied from another broker.</summary>
    public const string Copied = "mqtt-copied";

    public const string Will = "mqtt-will";
    public const string Utf8 = "mqtt-utf8";
    public const string ResponseTopic = "mqtt-response-topic";
    public const string CorrelationData = "mqtt-correlation-data";
    public const string UserProperties = "mqtt-user-properties";

    /// <summary>Whether a header holds a client's id or a property that it has sent.</summary>
    public static bool ComesFromClient(string header) => header is ClientId or User or ResponseTopic
        or CorrelationData or UserProperties or MessageTypes.ContentType;

    public static ClientKey? PublisherIn(IReadOnlyDictionary<string, string> headers) =>
        headers.TryGetValue(ClientId, out var id)
            ? new(headers.GetValueOrDefault(User, ""), id)
            : null;

    public static long? NumberIn(IReadOnlyDictionary<string, string> headers, string name) =>
        long.TryParse(headers.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var value)
            ? value
            : null;
}
