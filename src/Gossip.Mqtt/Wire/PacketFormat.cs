namespace Gossip.Mqtt.Wire;

/// <summary>The packets that a client can read.</summary>
internal readonly record struct PacketFormat(bool IsVersion5, uint MaxBytes);
