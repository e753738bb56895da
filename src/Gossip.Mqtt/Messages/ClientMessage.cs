using System.Buffers;
using System.Globalization;
using Gossip.Actors;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Messages;

/// <summary>A client's message or will, before it is stored.</summary>
internal sealed record ClientMessage(
    string Name, ReadOnlyMemory<byte> Payload, IReadOnlyDictionary<string, string> Headers,
    bool IsRetained, TimeSpan? TimeToLive)
{
    public static Dictionary<string, string> HeadersOf(MqttPublishPacket packet, ClientKey client)
    {
        var headers = HeadersOf(packet);
        headers[MqttHeaders.ClientId] = client.Id;
        if (client.Name.Length > 0)
        {
            headers[MqttHeaders.User] = client.Name;
        }

        return headers;
    }

    /// <summary>Returns the headers of a message that no client of this listener has sent.
    /// </summary>
    public static Dictionary<string, string> HeadersOf(MqttPublishPacket packet)
    {
        var qos = (int)packet.QualityOfServiceLevel;
        var headers = new Dictionary<string, string>
        {
            [MqttHeaders.Qos] = qos.ToString(CultureInfo.InvariantCulture),
        };
        PropertyHeaders.Store(packet, headers);
        return headers;
    }

    public static ClientMessage Of(
        MqttPublishPacket packet, PropertySet present, IReadOnlyDictionary<string, string> headers)
    {
        // Even connected subscribers read from the store, so an interval of 0 needs some time.
        TimeSpan? timeToLive = present.Has(MqttPropertyId.MessageExpiryInterval)
            ? TimeSpan.FromSeconds(Math.Max(1, packet.MessageExpiryInterval))
            : null;
        var payload = packet.Payload;
        var bytes = payload.IsSingleSegment ? payload.First : payload.ToArray();
        return new(packet.Topic, bytes, headers, packet.Retain, timeToLive);
    }

    public ClientMessage With(string header, string value) =>
        this with { Headers = new Dictionary<string, string>(Headers) { [header] = value } };

    public ClientMessage From(long connection) =>
        With(MqttHeaders.Connection, connection.ToString(CultureInfo.InvariantCulture));

    public LatestWrite ToWrite(MqttPartitioning partitioning, string? messageId = null)
    {
        var subject = MqttNames.ToSubject(Name);
        var message = OutgoingMessage.Of(Payload) with
        {
            Subject = subject,
            Headers = subject is null ? With(MqttHeaders.Name, Name).Headers : Headers,
            TimeToLive = TimeToLive,
            MessageId = messageId,
            PartitionKey = partitioning switch
            {
                MqttPartitioning.Name => Name,
                MqttPartitioning.Client => MqttHeaders.PublisherIn(Headers)?.ToString(),
                _ => null,
            },
        };
        return !IsRetained ? LatestWrite.WithoutKey(message)
            : Payload.IsEmpty ? LatestWrite.Delete(Name, message)
            : LatestWrite.Put(Name, message);
    }
}
