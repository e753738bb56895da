using System.Collections.Immutable;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes the messages by which peers guard a node's logs.</summary>
internal static class RollbackFormat
{
    /// <summary>A head has seven fields. The rest is for those of later versions.</summary>
    private const int FieldsMax = 16 * GossipMessage.LogClaim.LogsMax;

    public static Proto.LogClaim Encode(GossipMessage.LogClaim claim, ByteString topic) => new()
    {
        Topic = topic,
        Heads =
        {
            claim.Logs.Select(head => new Proto.LastSlot
            {
                Log = EntryFormat.Encode(head.Log),
                Seq = (ulong)head.Seq,
            }),
        },
    };

    /// <exception cref="FormatException">It is malformed, or exceeds a limit.</exception>
    public static GossipMessage.LogClaim DecodeClaim(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var heads = ProtobufFieldBudget.Parse<Proto.LogClaim>(body, FieldsMax).Heads;
        return heads.Count is > 0 and <= GossipMessage.LogClaim.LogsMax
            ? new(topic, [.. heads.Select(Decode)])
            : throw new FormatException(
                $"A claim names {heads.Count} logs, but must name 1 to "
                + $"{GossipMessage.LogClaim.LogsMax}.");

        static LastSlot Decode(Proto.LastSlot head) => head is { Log: { } log, Seq: < Dot.SeqMax }
            ? new(RowDecoder.Log(log), (long)head.Seq)
            : throw new FormatException("A head must name a log, and a slot below 2^53.");
    }

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.LogVerdict DecodeVerdict(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var answer = ProtobufFieldBudget.Parse<Proto.LogVerdict>(body, FieldsMax).Answer;
        var isKnown = answer <= (uint)ClaimAnswer.Outdated;
        return new(topic, isKnown ? (ClaimAnswer)answer : ClaimAnswer.Refused);
    }

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.ReturnedEntries DecodeEntries(
        TopicId topic, ReadOnlyMemory<byte> body, RelayedItemDecoder items)
    {
        var entries = ImmutableArray.CreateBuilder<Entry>();
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            if (reader.Field == Proto.ReturnedEntries.EntriesFieldNumber)
            {
                items.TakeEntry(reader.Bytes, entries);
            }
        }

        return new(topic, entries.DrainToImmutable());
    }

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.ForkEvidence DecodeEvidence(
        TopicId topic, ReadOnlyMemory<byte> body)
    {
        var (lower, higher) = RelayedItemDecoder.HeaderPair(
            body, Proto.ForkEvidence.LowerFieldNumber, Proto.ForkEvidence.HigherFieldNumber);
        return new(topic, lower, higher);
    }
}
