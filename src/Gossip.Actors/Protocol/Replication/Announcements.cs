using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>Puts new entries, and proofs of forks, into messages that fit a frame.</summary>
internal static class Announcements
{
    /// <summary>Kept below the frame limit, with room for the envelope.</summary>
    private const int MessageBytesMax = ProtocolLimits.EntryBytesMax;

    private const int MessageEntriesMax = 1024;

    public static IEnumerable<GossipMessage.Announcement> Of(
        TopicId topic, IEnumerable<Entry> entries, IEnumerable<ClosureProof> proofs) =>
    [
        .. Of(topic, [.. entries], isRelayed: false),
        .. proofs.Select(p => new GossipMessage.Announcement(topic, [], [p])),
    ];

    /// <summary>Splits by count and by bytes; an entry larger than a part travels alone.</summary>
    public static List<GossipMessage.Announcement> Of(
        TopicId topic, ReadOnlySpan<Entry> entries, bool isRelayed)
    {
        var messages = new List<GossipMessage.Announcement>();
        while (!entries.IsEmpty)
        {
            var count = CountFitting(entries);
            messages.Add(new(topic, ImmutableArray.Create(entries[..count]), [])
            {
                IsRelayed = isRelayed,
            });
            entries = entries[count..];
        }

        return messages;
    }

    private static int CountFitting(ReadOnlySpan<Entry> entries)
    {
        var (count, bytes) = (1, entries[0].Size);
        while (count < Math.Min(entries.Length, MessageEntriesMax)
            && (bytes += WireLimits.ItemOverheadBytes + entries[count].Size) <= MessageBytesMax)
        {
            count++;
        }

        return count;
    }
}
