using System.Collections.Immutable;
using Gossip.Mqtt.Wire;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>The sections of a record that let another node continue where a connection ended.
/// </summary>
internal static class HandoverSections
{
    public static readonly RecordSection Exchanges = new(
        10, (writer, record) => Write(writer, record.Exchanges),
        (reader, record) => record with { Exchanges = ReadExchanges(reader) });

    public static readonly RecordSection Fork = new(
        11, (writer, record) => Write(writer, record.Fork),
        (reader, record) => record with { Fork = ReadFork(reader) });

    public static long SizeOf(StoredExchanges exchanges)
    {
        using var writer = new BinaryWriter(new MemoryStream());
        Write(writer, exchanges);
        return writer.BaseStream.Length;
    }

    private static void Write(BinaryWriter writer, StoredExchanges? exchanges)
    {
        if (exchanges is null)
        {
            return;
        }

        writer.Write7BitEncodedInt64(exchanges.Salt);
        writer.Write7BitEncodedInt(exchanges.Block);
        writer.Write(exchanges.IsComplete);
        writer.Write(exchanges.SentCursor);
        WriteList(writer, exchanges.Doubted, writer.Write);
        WriteList(writer, exchanges.Inbound, inbound =>
        {
            writer.Write(inbound.Id);
            writer.Write(inbound.Checksum);
        });
        WriteList(writer, exchanges.Outbound, delivery => Write(writer, delivery));
    }

    private static StoredExchanges ReadExchanges(BinaryReader reader)
    {
        var salt = reader.Read7BitEncodedInt64();
        var exchanges = new StoredExchanges(salt, (int)ReadNumber(reader, PacketIds.Blocks - 1))
        {
            IsComplete = reader.ReadBoolean(),
            SentCursor = ReadText(reader),
            Doubted = ReadList(reader, ReadId),
            Inbound = ReadList(reader, _ => (ReadId(reader), reader.ReadUInt32())),
            Outbound = ReadList(reader, ReadDelivery),
        };
        Require(exchanges.Outbound.DistinctBy(d => d.Id).Count() == exchanges.Outbound.Length);
        return exchanges;
    }

    private static void Write(BinaryWriter writer, StoredDelivery delivery)
    {
        writer.Write(delivery.Fields.Qos == 2);
        writer.Write(delivery.Fields.Retain);
        WriteList(writer, [.. delivery.Fields.SubscriptionIds ?? []], (uint id) =>
            writer.Write7BitEncodedInt64(id));
        writer.Write(delivery.Id);
        writer.Write(delivery.IsReceived);
        writer.Write(delivery.HoldsCursor);
        writer.Write(delivery.MessageId);
        writer.Write(delivery.RetainedName);
        writer.Write(delivery.ExpiresAt is not null);
        if (delivery.ExpiresAt is { } end)
        {
            SessionRecordFormat.WriteTime(writer, end);
        }

        writer.Write(delivery.Copy is not null);
        if (delivery.Copy is { } copy)
        {
            SessionRecordFormat.WriteMessage(writer, copy);
        }
    }

    private static StoredDelivery ReadDelivery(BinaryReader reader)
    {
        var qos = reader.ReadBoolean() ? 2 : 1;
        var retain = reader.ReadBoolean();
        var ids = ReadList(reader, _ => (uint)ReadNumber(reader, (1 << 28) - 1));
        var fields = new PublishFields(qos, retain, ids.IsEmpty ? null : [.. ids])
        {
            PacketId = ReadId(reader),
        };
        return new(fields, reader.ReadBoolean())
        {
            HoldsCursor = reader.ReadBoolean(),
            MessageId = ReadText(reader),
            RetainedName = ReadText(reader),
            ExpiresAt = reader.ReadBoolean() ? SessionRecordFormat.ReadTime(reader) : null,
            Copy = reader.ReadBoolean() ? SessionRecordFormat.ReadMessage(reader) : null,
        };
    }

    private static void Write(BinaryWriter writer, SessionFork? fork)
    {
        if (fork is not null)
        {
            writer.Write7BitEncodedInt64(fork.Version);
            writer.Write7BitEncodedInt64(fork.Parent);
            writer.Write(fork.HasSentValues);
            WriteList(writer, fork.Removed, writer.Write);
        }
    }

    private static SessionFork ReadFork(BinaryReader reader) =>
        new(reader.Read7BitEncodedInt64())
        {
            Parent = reader.Read7BitEncodedInt64(),
            HasSentValues = reader.ReadBoolean(),
            Removed = ReadList(reader, ReadText),
        };

    private static ushort ReadId(BinaryReader reader)
    {
        var id = reader.ReadUInt16();
        Require(id != 0);
        return id;
    }

    private static void WriteList<T>(BinaryWriter writer, ImmutableArray<T> items, Action<T> write)
    {
        writer.Write7BitEncodedInt(items.Length);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static ImmutableArray<T> ReadList<T>(BinaryReader reader, Func<BinaryReader, T> read) =>
        [.. Enumerable.Repeat(reader, ReadLength(reader)).Select(read)];
}
