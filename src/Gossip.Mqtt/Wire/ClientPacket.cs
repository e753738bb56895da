using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Gossip.Mqtt.Wire;

/// <summary>A well-formed packet from a client.</summary>
internal readonly record struct ClientPacket(
    MqttPacket Content, int Bytes, PropertySet Properties, PropertySet WillProperties)
{
    /// <summary>Whether the client uses MQTT 3.1. The content is then that of 3.1.1.</summary>
    public bool IsVersion31 { get; init; }
}

/// <summary>The properties that were present. The codec reads an absent one as zero.</summary>
internal readonly record struct PropertySet(ulong Bits)
{
    public bool Has(MqttPropertyId id) => (Bits & (1UL << (int)id)) != 0;

    public PropertySet With(MqttPropertyId id) => new(Bits | (1UL << (int)id));
}
