using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>Converts session records to and from bytes.</summary>
/// <remarks>
/// The first byte is the version, and the fields follow in the order of <see cref="Encode"/>.
/// Numbers are LEB128, times are in units of 100 ns from 1970, and UTF-8 strings and lists follow
/// their lengths. Any number of <see cref="RecordSection"/>s follow. Release 0.3.0 stored none.
/// Any other change needs a new version, which older nodes refuse.
/// </remarks>
internal static class SessionRecordFormat
{
    private const byte Version = 1;
    private const long DurationMax = uint.MaxValue * TimeSpan.TicksPerSecond;

    /// <summary>Some 3,000 years, so that no sum of times and durations overflows.</summary>
    private const long TicksMax = 1L << 60;

    public static byte[] Encode(SessionRecord record)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(record.Client.Name);
        writer.Write(record.Client.Id);
        writer.Write7BitEncodedInt64(record.Listener);
        writer.Write7BitEncodedInt64(record.Connection);
        writer.Write7BitEncodedInt64(record.Writes);
        writer.Write(record.IsSettled);
        WriteTime(writer, record.SeenAt);
        writer.Write(record.DisconnectedAt is not null);
        if (record.DisconnectedAt is { } end)
        {
            WriteTime(writer, end);
        }

        writer.Write7BitEncodedInt64(record.Expiry.Ticks);
        writer.Write(record.Cursor);
        writer.Write(record.HasUsedQos2);
        writer.Write7BitEncodedInt(record.Subscriptions.Length);
        foreach (var subscription in record.Subscriptions)
        {
            WriteSubscription(writer, subscription);
        }

        writer.Write7BitEncodedInt64(record.WillDelay.Ticks);
        writer.Write(record.Will is not null);
        if (record.Will is { } will)
        {
            WriteMessage(writer, will);
        }

        RecordSection.WriteAll(writer, record);
        return bytes.ToArray();
    }

    /// <summary>Returns null for malformed bytes, and for an unknown version.</summary>
    public static SessionRecord? TryDecode(ReadOnlyMemory<byte> bytes) =>
        TryRead(bytes, reader => reader.ReadByte() == Version
            ? RecordSection.ReadAll(reader, ReadRecord(reader))
            : null);

    public static void WriteTime(BinaryWriter writer, DateTimeOffset time) =>
        writer.Write7BitEncodedInt64((time - DateTimeOffset.UnixEpoch).Ticks);

    private static void WriteSubscription(BinaryWriter writer, ClientSubscription subscription)
    {
        writer.Write(subscription.Filter);
        writer.Write7BitEncodedInt(subscription.Qos);
        writer.Write(subscription.NoLocal);
        writer.Write(subscription.RetainAsPublished);
        writer.Write7BitEncodedInt64(subscription.Id);
        writer.Write(subscription.GroupStart);
    }

    public static void WriteMessage(BinaryWriter writer, ClientMessage message)
    {
        writer.Write(message.Name);
        writer.Write7BitEncodedInt(message.Payload.Length);
        writer.Write(message.Payload.Span);
        WriteHeaders(writer, message.Headers);
        writer.Write(message.IsRetained);
        writer.Write7BitEncodedInt64(message.TimeToLive?.Ticks ?? 0);
    }

    private static SessionRecord ReadRecord(BinaryReader reader)
    {
        var client = new ClientKey(ReadText(reader), ReadText(reader));
        var listener = reader.Read7BitEncodedInt64();
        return new(client, listener, ReadNumber(reader, TicksMax / TimeSpan.TicksPerMicrosecond))
        {
            Writes = ReadNumber(reader, 1L << 48),
            IsSettled = reader.ReadBoolean(),
            SeenAt = ReadTime(reader),
            DisconnectedAt = reader.ReadBoolean() ? ReadTime(reader) : null,
            Expiry = ReadDuration(reader),
            Cursor = ReadText(reader),
            HasUsedQos2 = reader.ReadBoolean(),
            Subscriptions =
                [.. Enumerable.Repeat(reader, ReadLength(reader)).Select(ReadSubscription)],
            WillDelay = ReadDuration(reader),
            Will = reader.ReadBoolean() ? ReadMessage(reader) : null,
        };
    }

    private static ClientSubscription ReadSubscription(BinaryReader reader)
    {
        var filter = ReadText(reader);
        Require(TopicFilter.IsValid(TopicFilter.WithoutShare(filter)));
        return new(filter, (int)ReadNumber(reader, 2))
        {
            NoLocal = reader.ReadBoolean(),
            RetainAsPublished = reader.ReadBoolean(),
            Id = (uint)ReadNumber(reader, (1 << 28) - 1),
            GroupStart = ReadText(reader),
        };
    }

    public static ClientMessage ReadMessage(BinaryReader reader)
    {
        var name = ReadText(reader);
        Require(TopicFilter.IsValidName(name));
        var payload = reader.ReadBytes(ReadLength(reader));
        var headers = ReadHeaders(reader);
        var isRetained = reader.ReadBoolean();
        var timeToLive = ReadDuration(reader);
        return new(name, payload, headers, isRetained, timeToLive.Ticks > 0 ? timeToLive : null);
    }

    public static DateTimeOffset ReadTime(BinaryReader reader) =>
        DateTimeOffset.UnixEpoch.AddTicks(ReadNumber(reader, TicksMax));

    private static TimeSpan ReadDuration(BinaryReader reader) =>
        new(ReadNumber(reader, DurationMax));
}
