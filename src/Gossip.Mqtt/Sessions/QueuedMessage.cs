using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Topics;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// The copy of a message in an <see cref="OfflineQueue"/>. It stays in its stored form, which takes
/// the least memory.
/// </summary>
internal sealed record QueuedMessage(byte[] Bytes, DateTimeOffset? ExpiresAt)
{
    /// <summary>The cursor of a client that has received this message.</summary>
    public string Cursor
    {
        get
        {
            using var reader = new BinaryReader(new MemoryStream(Bytes));
            return ReadText(reader);
        }
    }

    public static QueuedMessage Of(PlacedMessage message)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(message.After.Cursor);
        writer.Write(message.After.Last!.Id);
        WritePublication(writer, message.Content);
        writer.Write(message.Correction is not null);
        if (message.Correction is { } correction)
        {
            WritePublication(writer, correction);
        }

        return new(bytes.ToArray(), message.Content.ExpiresAt);
    }

    /// <summary>Reads all fields once, so that <see cref="PlaceAfter"/> cannot fail.</summary>
    public static QueuedMessage Parse(byte[] bytes) =>
        new(bytes, new QueuedMessage(bytes, null).PlaceAfter(Bookmark.Beginning).Content.ExpiresAt);

    /// <summary>
    /// Gives the copy a place. The topic's positions begin at 1, so copies take the places of
    /// position 0, which precede every message that the node still holds.
    /// </summary>
    public PlacedMessage PlaceAfter(Bookmark before)
    {
        using var reader = new BinaryReader(new MemoryStream(Bytes));
        var cursor = ReadText(reader);
        var id = ReadText(reader);
        var content = ReadPublication(reader);
        var correction = reader.ReadBoolean() ? ReadPublication(reader) : null;

        // A queue holds only what its client lacks, so no cursor may cover this position.
        var original = new Message<byte[]>([]) { Id = id, Position = new(long.MaxValue, 0) };
        var after = new Bookmark(new(0, before.Next.Index + 1), cursor) { Last = original };
        return new(content, before, after) { Correction = correction };
    }

    private static void WritePublication(BinaryWriter writer, Publication message)
    {
        writer.Write(message.Name);
        writer.Write7BitEncodedInt(message.Payload.Length);
        writer.Write(message.Payload.Span);
        writer.Write7BitEncodedInt(message.Headers.Count);
        foreach (var (name, value) in message.Headers)
        {
            writer.Write(name);
            writer.Write(value);
        }

        writer.Write(message.IsRetained);
        writer.Write7BitEncodedInt64(message.ExpiresAt?.UtcTicks ?? 0);
    }

    private static Publication ReadPublication(BinaryReader reader)
    {
        var name = ReadText(reader);
        Require(TopicFilter.IsValidName(name));
        var payload = reader.ReadBytes(ReadLength(reader));
        var headers = new Dictionary<string, string>();
        for (var left = ReadLength(reader); left > 0; left--)
        {
            Require(headers.TryAdd(ReadText(reader), ReadText(reader)));
        }

        var isRetained = reader.ReadBoolean();
        var expiry = ReadNumber(reader, DateTimeOffset.MaxValue.UtcTicks);
        return new(name, payload, headers)
        {
            IsRetained = isRetained,
            ExpiresAt = expiry == 0 ? null : new DateTimeOffset(expiry, TimeSpan.Zero),
        };
    }
}
