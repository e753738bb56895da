namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Encodes the part of one log that a set covers, for a reader that knows the log's head. Each
/// place counts from the nearer end of the log, so "all" and "only the last entry" have the same
/// bytes in logs of any length, and thousands of them compress to almost nothing.
/// </summary>
/// <remarks>
/// The number of ranges comes first, and then both ends of each range. An end is its distance times
/// four, plus 2 if an index follows, plus 1 if it counts back from the end of the log.
/// </remarks>
internal static class LogCoverage
{
    private const ulong CountsBack = 1;
    private const ulong HasIndex = 2;

    /// <summary>Writes a log of a set whose ranges all hold for every bucket.</summary>
    public static void Write(MessageFrontier set, LogHead head, MessageWriter writer)
    {
        var steps = set.Find(head.Log)?.Steps ?? [];
        writer.Varint((ulong)steps.Length / 2);
        foreach (var ((seq, index), _) in steps)
        {
            var (forward, back) = (seq - 1, head.Seq + 1 - seq);
            var place = back >= 0 && back <= forward
                ? ((ulong)back * 4) | CountsBack
                : (ulong)forward * 4;
            writer.Varint(index == 0 ? place : place | HasIndex);
            if (index != 0)
            {
                writer.Varint((ulong)index);
            }
        }
    }

    /// <summary>Adds the ranges of a log to a list, or skips them if the head is unknown.</summary>
    /// <exception cref="FormatException">A place lies outside the log.</exception>
    public static void Read(ref MessageReader reader, LogHead? head, List<MessageRange> ranges)
    {
        for (var count = reader.Count(bytesEach: 2); count > 0; count--)
        {
            var from = ReadPlace(ref reader, head?.Seq ?? Dot.SeqMax);
            var to = ReadPlace(ref reader, head?.Seq ?? Dot.SeqMax);
            if (head is not null)
            {
                ranges.Add(new(head.Log, from, to));
            }
        }
    }

    private static MessageSlot ReadPlace(ref MessageReader reader, long last)
    {
        var place = reader.Varint();
        var index = (place & HasIndex) == 0 ? 0 : reader.Varint();
        var distance = (long)(place / 4);
        var slot = new MessageSlot(
            (place & CountsBack) == 0 ? 1 + distance : last + 1 - distance, (int)index);
        return index < ProtocolLimits.PayloadsPerEntryMax
            && slot.Seq > 0 && slot <= new MessageSlot(Dot.SeqMax + 1, 0)
            ? slot
            : throw new FormatException("A place in a cursor lies outside its log.");
    }
}
