using Gossip.Actors;
using Gossip.Mqtt.Messages;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// The copy of a message in an <see cref="OfflineQueue"/>. It stays in its stored form, which takes
/// the least memory.
/// </summary>
internal sealed record QueuedMessage(byte[] Bytes, DateTimeOffset? ExpiresAt)
{
    /// <summary>Whether it is a retained message that followed a newer one of its name.</summary>
    public bool NeedsCorrection => Bytes[0] != 0;

    public static QueuedMessage Of(PlacedMessage placed, string? cursor = null)
    {
        var message = placed.After.Last!;
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(placed.Correction is not null);
        writer.Write7BitEncodedInt(message.Value.Length);
        writer.Write(message.Value);
        writer.Write(message.Id);
        writer.Write(message.Slot);
        writer.Write(cursor ?? message.Cursor);
        WriteHeaders(writer, message.Headers);
        return new(bytes.ToArray(), message.ExpiresAt);
    }

    /// <summary>Reads all fields once, so that <see cref="ToMessage"/> cannot fail.</summary>
    public static QueuedMessage Parse(byte[] bytes) =>
        new(bytes, new QueuedMessage(bytes, null).ToMessage().ExpiresAt);

    /// <summary>Returns the message without a position, because the node may not hold it.</summary>
    public Message<byte[]> ToMessage(string topic = "")
    {
        using var reader = new BinaryReader(new MemoryStream(Bytes));
        reader.ReadBoolean();
        return new(reader.ReadBytes(ReadLength(reader)))
        {
            Topic = topic,
            Id = ReadText(reader),
            Slot = ReadText(reader),
            Cursor = ReadText(reader),
            Headers = ReadHeaders(reader),
        };
    }
}
