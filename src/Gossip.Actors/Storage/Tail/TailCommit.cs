using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Tail;

/// <summary>
/// A commit as the tail stores it: entries that extend their logs and are delivered at once. The
/// heads of the logs follow from the entries. The encoding is part of the schema.
/// </summary>
/// <param name="Position">The position of the first entry. The others follow without a gap.</param>
/// <param name="Arrived">See <see cref="TopicCommit.Arrived"/>.</param>
/// <param name="Entries">The entries in the order of delivery; at least one.</param>
/// <param name="Keys">The publish keys of these entries.</param>
internal sealed record TailCommit(
    long Position, long Arrived, ImmutableArray<Entry> Entries,
    ImmutableArray<PublishKeyRecord> Keys)
{
    public TopicId Topic => Entries[0].SignedHeader.Topic;

    /// <summary>Builds the commit for the tables. It lacks the records of the logs.</summary>
    public TopicCommit ToCommit() => new()
    {
        Topic = Topic,
        Number = 0,
        Arrived = Arrived,
        Entries = Entries,
        Placements = [.. Entries.Select((e, i) => new DeliveryPosition(e.Dot, Position + i))],
        Keys = Keys,
    };

    public void Write(BinaryWriter writer)
    {
        writer.Write7BitEncodedInt64(Position);
        writer.Write7BitEncodedInt64(Arrived);
        writer.Write7BitEncodedInt(Entries.Length);
        foreach (var entry in Entries)
        {
            WriteBytes(writer, entry.SignedHeader.HeaderBytes.Span);
            WriteBytes(writer, entry.SignedHeader.Signature.Span);
            WriteBytes(writer, entry.PayloadList.Span);
        }

        writer.Write7BitEncodedInt(Keys.Length);
        foreach (var (key, publish) in Keys)
        {
            writer.Write(key.Value);
            writer.Write7BitEncodedInt64(publish.Position - Position);
            writer.Write7BitEncodedInt(publish.First);
            writer.Write7BitEncodedInt(publish.Count);
            WriteBytes(writer, publish.Content?.ToArray());
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote. Check the checksum first.</summary>
    public static TailCommit Read(BinaryReader reader)
    {
        var (position, arrived) = (reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64());
        var entries = ReadList(() => new Entry(
            SqlRowMapper.Header(ReadBytes(), ReadBytes()), ReadBytes()));
        return new(position, arrived, entries, ReadList(ReadKey));

        PublishKeyRecord ReadKey()
        {
            var (key, index) = (new PublishKey(reader.ReadString()), reader.Read7BitEncodedInt());
            var (first, count) = (reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());
            var entry = entries[index];
            return new(key, new(entry.Id, entry.Dot, first, count, position + index)
            {
                Content = ReadBytes() is [_, ..] content ? Hash.Read(content) : null,
            });
        }

        ImmutableArray<T> ReadList<T>(Func<T> readItem) =>
            [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => readItem())];

        byte[] ReadBytes() => reader.ReadBytes(reader.Read7BitEncodedInt());
    }

    private static void WriteBytes(BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }
}
