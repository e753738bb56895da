using System.Collections.Immutable;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Encodes and decodes the last slots that do not fit into a revocation. They follow it in the
/// entry's payload list. Stored entries have this form.
/// </summary>
internal static class FurtherSlotsFormat
{
    /// <summary>
    /// Room for about 70,000 logs of one invitation. The rest of the entry is for the revocation.
    /// </summary>
    private const int BytesMax = 700 * 1024;

    /// <summary>Tags, lengths, a key and an invitation.</summary>
    private const int GroupBytes = 100;

    /// <summary>Encodes the slots after the first ones of a revocation, as many as fit.</summary>
    public static byte[] Encode(ImmutableArray<LastSlot> all)
    {
        var groups = new Dictionary<LogId, Proto.FurtherSlots>();
        var list = new Proto.PayloadList();
        var bytes = 0;
        foreach (var (log, seq) in all.Skip(PolicyChange.Revocation.LogsMax))
        {
            var key = new LogId(log.Author, 0, log.Invitation);
            bytes += sizeof(ulong) + CodedOutputStream.ComputeInt64Size(seq)
                + (groups.ContainsKey(key) ? 0 : GroupBytes);
            if (bytes > BytesMax)
            {
                break;
            }

            if (!groups.TryGetValue(key, out var group))
            {
                groups[key] = group = new() { Log = EntryFormat.Encode(key) };
                list.FurtherSlots.Add(group);
            }

            group.Incarnations.Add(log.Incarnation);
            group.Seqs.Add((ulong)seq);
        }

        return list.ToByteArray();
    }

    /// <summary>
    /// Returns the further slots in a payload list. Malformed ones count as absent, because all
    /// nodes must read a signed entry alike.
    /// </summary>
    public static List<LastSlot> Decode(ReadOnlyMemory<byte> payloadList)
    {
        try
        {
            var slots = new List<LastSlot>();
            var reader = new ProtobufReader(payloadList);
            while (reader.Next())
            {
                if (reader.Field == Proto.PayloadList.FurtherSlotsFieldNumber)
                {
                    slots.AddRange(SlotsOf(Proto.FurtherSlots.Parser.ParseFrom(reader.Bytes.Span)));
                }
            }

            return slots;
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            return [];
        }
    }

    private static IEnumerable<LastSlot> SlotsOf(Proto.FurtherSlots group)
    {
        var key = RowDecoder.Log((group.Log ?? new()).ToByteArray());
        return group.Incarnations.Zip(
            group.Seqs,
            (incarnation, seq) => new LastSlot(
                new(key.Author, incarnation, key.Invitation), (long)Math.Min(seq, Dot.SeqMax - 1)));
    }
}
