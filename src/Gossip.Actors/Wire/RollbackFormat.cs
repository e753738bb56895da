using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Google.Protobuf;

namespace Gossip.Actors.Wire;

/// <summary>Encodes and decodes the messages by which peers guard a node's logs.</summary>
internal static class RollbackFormat
{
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
        const int Field = Proto.LogClaim.HeadsFieldNumber;
        var reader = new ProtobufReader(body);
        var count = reader.Count(Field);
        if (count is 0 or > GossipMessage.LogClaim.LogsMax)
        {
            throw new FormatException(
                $"A claim names {count} logs, but must name 1 to "
                + $"{GossipMessage.LogClaim.LogsMax}.");
        }

        var heads = ImmutableArray.CreateBuilder<LastSlot>(count);
        while (reader.Next())
        {
            if (reader.Field == Field)
            {
                heads.Add(RevocationDecoder.LastSlotIn(reader.Bytes));
            }
        }

        return new(topic, heads.MoveToImmutable());
    }

    /// <exception cref="FormatException">It is malformed.</exception>
    public static GossipMessage.LogVerdict DecodeVerdict(TopicId topic, ReadOnlyMemory<byte> body)
    {
        var answer = 0UL;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            answer = reader.Field == Proto.LogVerdict.AnswerFieldNumber ? reader.Varint : answer;
        }

        var isKnown = answer <= (ulong)ClaimAnswer.Outdated;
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
