using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes <see cref="GossipMessage.DirectMessages"/>.</summary>
internal static class DirectMessagesFormat
{
    public static Proto.DirectMessages Encode(
        GossipMessage.DirectMessages batch, ByteString topic) => new()
        {
            Topic = topic,
            First = (ulong)batch.First,
            Payloads = UnsafeByteOperations.UnsafeWrap(batch.PayloadList),
            Received = (ulong)batch.Received,
            WantsAck = batch.WantsAck,
        };

    /// <exception cref="FormatException">It is malformed, or exceeds a limit.</exception>
    public static GossipMessage.DirectMessages Decode(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var (first, received, wantsAck) = (0UL, 0UL, false);
        ReadOnlyMemory<byte> list = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.DirectMessages.FirstFieldNumber:
                    first = reader.Varint;
                    break;
                case Proto.DirectMessages.PayloadsFieldNumber:
                    list = reader.Bytes;
                    break;
                case Proto.DirectMessages.ReceivedFieldNumber:
                    received = reader.Varint;
                    break;
                case Proto.DirectMessages.WantsAckFieldNumber:
                    wantsAck = reader.Varint != 0;
                    break;
            }
        }

        if (Math.Max(first, received) > Dot.SeqMax)
        {
            throw new FormatException("The number of a direct message must be at most 2^53.");
        }

        if (list.Length > ProtocolLimits.PayloadListBytesMax)
        {
            throw new FormatException(
                $"Direct messages have {list.Length} bytes, but the limit is "
                + $"{ProtocolLimits.PayloadListBytesMax}.");
        }

        // This validates the list, so that the recipient can decode it without an error.
        PayloadCodec.Count(list);
        return new(topic, (long)first, list, (long)received, wantsAck);
    }
}
