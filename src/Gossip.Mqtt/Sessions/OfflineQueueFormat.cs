using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>Converts offline queues to and from bytes, in the manner of session records.</summary>
internal static class OfflineQueueFormat
{
    /// <summary>No session record begins with it, so a queue is not read as a session.</summary>
    private const byte Version = 0x81;

    public static byte[] Encode(OfflineQueue queue)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(queue.Filters);
        writer.Write(queue.Start);
        writer.Write(queue.End);
        writer.Write7BitEncodedInt64(queue.Missed);
        writer.Write(queue.IsFull);
        writer.Write7BitEncodedInt(queue.Messages.Count);
        foreach (var message in queue.Messages)
        {
            writer.Write7BitEncodedInt(message.Bytes.Length);
            writer.Write(message.Bytes);
        }

        return bytes.ToArray();
    }

    /// <summary>Returns null for malformed bytes, and for an unknown version.</summary>
    public static OfflineQueue? TryDecode(ReadOnlyMemory<byte> bytes) =>
        TryRead(bytes, reader => reader.ReadByte() == Version ? ReadQueue(reader) : null);

    private static OfflineQueue ReadQueue(BinaryReader reader)
    {
        var queue = new OfflineQueue(ReadText(reader), ReadText(reader), ReadText(reader))
        {
            Missed = ReadNumber(reader, 1L << 60),
            IsFull = reader.ReadBoolean(),
        };
        for (var left = ReadLength(reader); left > 0; left--)
        {
            queue = queue.Add(QueuedMessage.Parse(reader.ReadBytes(ReadLength(reader))));
        }

        return queue;
    }
}
