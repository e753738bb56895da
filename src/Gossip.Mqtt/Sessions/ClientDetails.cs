using System.Collections.Immutable;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>What a record says only for operators. No delivery depends on it.</summary>
/// <param name="Address">The client's address and port, or empty.</param>
/// <param name="ProtocolLevel">The number by which CONNECT names the version of MQTT.</param>
/// <param name="KeepAlive">The granted keep-alive.</param>
internal sealed record ClientDetails(string Address, byte ProtocolLevel, TimeSpan KeepAlive)
{
    public static readonly RecordSection Section = new(
        20, (writer, record) => record.Details?.Write(writer),
        (reader, record) => record with { Details = Read(reader) });

    /// <summary>A record without a session is not charged in advance, so it must stay small.
    /// </summary>
    private const int ExcerptBytesMax = 1024;

    public WaitingCount Waiting { get; init; }

    public int SubscriptionCount { get; init; }

    /// <summary>The first subscriptions of a session that is not persistent.</summary>
    public ImmutableArray<ClientSubscription> Excerpt { get; init; } = [];

    public static ImmutableArray<ClientSubscription> ExcerptOf(
        ImmutableArray<ClientSubscription> subscriptions)
    {
        var bytes = 0;
        return [.. subscriptions.TakeWhile(Fits)];

        bool Fits(ClientSubscription subscription)
        {
            bytes += RecordRoom.SizeOf(subscription);
            return bytes <= ExcerptBytesMax;
        }
    }

    private static ClientDetails Read(BinaryReader reader) => new(
        ReadText(reader), reader.ReadByte(), TimeSpan.FromSeconds(ReadNumber(reader, int.MaxValue)))
    {
        Waiting = new((int)ReadNumber(reader, int.MaxValue), reader.ReadBoolean()),
        SubscriptionCount = (int)ReadNumber(reader, int.MaxValue),
        Excerpt = [.. Enumerable.Repeat(reader, ReadLength(reader)).Select(ReadSubscription)],
    };

    private static ClientSubscription ReadSubscription(BinaryReader reader) =>
        new(ReadText(reader), (int)ReadNumber(reader, 2));

    private void Write(BinaryWriter writer)
    {
        writer.Write(Address);
        writer.Write(ProtocolLevel);
        writer.Write7BitEncodedInt((int)KeepAlive.TotalSeconds);
        writer.Write7BitEncodedInt(Waiting.Messages);
        writer.Write(Waiting.MayHaveMore);
        writer.Write7BitEncodedInt(SubscriptionCount);
        writer.Write7BitEncodedInt(Excerpt.Length);
        foreach (var subscription in Excerpt)
        {
            writer.Write(subscription.Filter);
            writer.Write7BitEncodedInt(subscription.Qos);
        }
    }
}
