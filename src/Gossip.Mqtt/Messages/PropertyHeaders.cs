using System.Buffers.Text;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gossip.Actors;
using Gossip.Mqtt.Topics;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Messages;

/// <summary>Converts between the properties of version 5 and headers.</summary>
internal static class PropertyHeaders
{
    private static readonly JsonSerializerOptions Json = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    public static void Store(MqttPublishPacket packet, Dictionary<string, string> headers)
    {
        if (packet.PayloadFormatIndicator == MqttPayloadFormatIndicator.CharacterData)
        {
            headers[MqttHeaders.Utf8] = "true";
        }

        if (packet.ContentType is { } contentType)
        {
            headers[MessageTypes.ContentType] = contentType;
        }

        if (packet.ResponseTopic is { } responseTopic)
        {
            headers[MqttHeaders.ResponseTopic] = responseTopic;
        }

        if (packet.CorrelationData is { } correlation)
        {
            headers[MqttHeaders.CorrelationData] = Convert.ToBase64String(correlation);
        }

        // One header keeps their order and repeated names, as MQTT requires.
        if (packet.UserProperties is [_, ..] properties)
        {
            headers[MqttHeaders.UserProperties] = JsonSerializer.Serialize(
                properties.Select(p => new[] { p.Name, p.ReadValueAsString() }), Json);
        }
    }

    /// <summary>An application can write any header, so invalid values are left out.</summary>
    public static void Restore(
        IReadOnlyDictionary<string, string> headers, MqttPublishPacket packet)
    {
        if (TextOf(MqttHeaders.Utf8) == "true")
        {
            packet.PayloadFormatIndicator = MqttPayloadFormatIndicator.CharacterData;
        }

        packet.ContentType = TextOf(MessageTypes.ContentType);
        if (TextOf(MqttHeaders.ResponseTopic) is { } name && TopicFilter.IsValidName(name))
        {
            packet.ResponseTopic = name;
        }

        if (headers.TryGetValue(MqttHeaders.CorrelationData, out var correlation)
            && Base64.IsValid(correlation, out var length) && length <= ushort.MaxValue)
        {
            packet.CorrelationData = Convert.FromBase64String(correlation);
        }

        if (headers.TryGetValue(MqttHeaders.UserProperties, out var json))
        {
            packet.UserProperties = ParseUserProperties(json);
        }

        string? TextOf(string header) =>
            headers.TryGetValue(header, out var text) && FitsPacket(text) ? text : null;
    }

    public static bool FitsPacket(string? text) => text is not null
        && !text.Contains('\0', StringComparison.Ordinal)
        && Encoding.UTF8.GetByteCount(text) <= ushort.MaxValue;

    private static List<MqttUserProperty> ParseUserProperties(string json)
    {
        try
        {
            return
            [
                .. from pair in JsonSerializer.Deserialize<string[][]>(json, Json) ?? []
                   where pair is [_, _] && pair.All(FitsPacket)
                   select new MqttUserProperty(pair[0], Encoding.UTF8.GetBytes(pair[1]).AsMemory()),
            ];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
