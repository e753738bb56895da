namespace Gossip.Mqtt.Wire;

/// <summary>The fields of a PUBLISH that differ between the subscribers of a message.</summary>
internal readonly record struct PublishFields(int Qos, bool Retain, List<uint>? SubscriptionIds)
{
    public ushort PacketId { get; init; }

    public bool IsRepeat { get; init; }

    public byte FirstByte => (byte)(0x30 | (IsRepeat ? 8 : 0) | (Qos << 1) | (Retain ? 1 : 0));
}
