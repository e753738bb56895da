using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Leaves two values out of the header of an announced entry, because the receiver knows them: the
/// topic's id, and the hash of the payload list. They are cut out as bytes and inserted at the same
/// places, so nothing signed is encoded again.
/// </summary>
internal static class ShortEntry
{
    /// <summary>Longer payload lists are not worth being hashed again.</summary>
    public const int ListBytesMax = 4096;

    public static bool IsSmall(Entry entry) => entry.PayloadList.Length <= ListBytesMax;

    /// <summary>Encodes a small entry; it stays whole if its header lacks either value.</summary>
    public static Proto.Entry Encode(Entry entry, TopicId topic)
    {
        var encoded = MessageEncoder.Of(entry);
        var header = entry.SignedHeader.HeaderBytes.Span;
        var topicAt = IndexOf(topic.Hash, header);
        var rest = topicAt > 0 ? header[(topicAt + Hash.Bytes)..] : [];
        var between = IndexOf(HashOf(entry.PayloadList.Span), rest);
        if (between >= 0)
        {
            byte[] cut =
                [.. header[..topicAt], .. rest[..between], .. rest[(between + Hash.Bytes)..]];
            encoded.Header = UnsafeByteOperations.UnsafeWrap(cut);
            (encoded.TopicAt, encoded.PayloadHashAt) = ((uint)topicAt, (uint)(topicAt + between));
        }

        return encoded;
    }

    /// <summary>Returns the header as its author wrote it.</summary>
    /// <exception cref="FormatException">A place is invalid, or the list is too long.</exception>
    public static byte[] Restore(
        ReadOnlySpan<byte> cut, (ulong Topic, ulong Hash) at, TopicId topic,
        ReadOnlySpan<byte> list)
    {
        if (at.Topic == 0 || at.Topic > at.Hash || at.Hash > (ulong)cut.Length
            || cut.Length > ProtocolLimits.HeaderBytesMax || list.Length > ListBytesMax)
        {
            throw new FormatException("the shortened header cannot be restored");
        }

        var (topicAt, hashAt) = ((int)at.Topic, (int)at.Hash);
        var header = new byte[cut.Length + 2 * Hash.Bytes];
        cut[..topicAt].CopyTo(header);
        topic.Hash.Write(header.AsSpan(topicAt));
        cut[topicAt..hashAt].CopyTo(header.AsSpan(topicAt + Hash.Bytes));
        HashOf(list).Write(header.AsSpan(hashAt + Hash.Bytes));
        cut[hashAt..].CopyTo(header.AsSpan(hashAt + 2 * Hash.Bytes));
        return header;
    }

    private static Hash HashOf(ReadOnlySpan<byte> list) => Hash.OfBytes(list);

    private static int IndexOf(Hash value, ReadOnlySpan<byte> header)
    {
        Span<byte> bytes = stackalloc byte[Hash.Bytes];
        value.Write(bytes);
        return header.IndexOf(bytes);
    }
}
