using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Log digests as bytes, in a round with a key: some 6 for a log that has a number, and two for
/// each gap. docs/internals/reconciliation.md has the format.
/// </summary>
internal static class KeyedRowFormat
{
    // The lowest bits of a row's first field.
    private const int IsNamed = 1;
    private const int HasFloor = 2;
    private const int IsClosed = 4;
    private const int HasGaps = 8;
    private const int FlagBits = 4;

    /// <summary>Writes digests; those with a number come first, in the numbers' order.</summary>
    public static void Write(
        MessageWriter writer, IEnumerable<(int? Number, LogDigest Digest)> rows, RoundKey key)
    {
        var (next, top) = (0, 0L);
        foreach (var (number, digest) in rows)
        {
            var holdings = digest.Holdings;
            var ranges = Enumerable.Take(holdings.Islands, WireLimits.RangesMax).ToArray();
            var last = ranges.Length == 0 ? holdings.Head : ranges[^1].Last;
            var flags = (number == next ? 0 : IsNamed)
                | (holdings.Floor == 1 ? 0 : HasFloor)
                | (digest.ClosedAt is null ? 0 : IsClosed)
                | (ranges.Length == 0 ? 0 : HasGaps);
            var change = last - top;
            writer.Varint(((ulong)((change << 1) ^ (change >> 63)) << FlagBits) | (uint)flags);
            if (number is null)
            {
                Write(writer.Varint(0), digest.Log);
            }
            else if (number != next)
            {
                writer.Varint((ulong)(number.Value - next));
            }

            (next, top) = (number + 1 ?? next, last);
            if (holdings.Floor != 1)
            {
                writer.Varint((ulong)holdings.Floor);
            }

            if (ranges.Length > 0)
            {
                WriteGaps(writer, holdings, ranges);
            }

            if (digest.ClosedAt is { } slot)
            {
                writer.Varint((ulong)slot);
            }

            writer.UInt32(key.TagOf(digest.HeadIdPrefix));
            if ((flags & (IsClosed | HasGaps)) != 0)
            {
                writer.UInt32(key.TagOf(digest.Digest));
            }
        }
    }

    /// <summary>Reads digests; null if no honest node writes such bytes.</summary>
    /// <param name="message">What is left of it are digests.</param>
    /// <param name="logs">Finds a log by its number; null if this node does not know it.</param>
    /// <param name="key">Of the round.</param>
    /// <param name="rowsLeft">How many more are taken.</param>
    public static List<LogDigest>? Read(
        ref MessageReader message, Func<int, LogId?> logs, RoundKey key, ref int rowsLeft)
    {
        var rows = new List<LogDigest>();
        var (next, top) = (0, 0L);
        try
        {
            while (message.Length > 0)
            {
                var first = message.Varint();
                var (flags, zigzag) = ((int)first & ((1 << FlagBits) - 1), first >> FlagBits);
                var skipped = (flags & IsNamed) == 0 ? 0 : checked((int)message.Varint());
                next = checked(next + skipped);
                var log = (flags & IsNamed) != 0 && skipped == 0
                    ? ReadLog(ref message)
                    : logs(next++);
                top += (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
                var holdings = ReadHoldings(ref message, flags, top);
                long? closedAt = (flags & IsClosed) == 0
                    ? null
                    : EntryFormat.DecodeSeq(message.Varint());
                var headTag = message.UInt32();
                var digestTag = (flags & (IsClosed | HasGaps)) == 0 ? 0 : message.UInt32();
                if (log is null || --rowsLeft < 0)
                {
                    return null;
                }

                rows.Add(new(log, holdings, headTag, closedAt, digestTag) { Key = key });
            }
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return null;
        }

        return message.IsWellFormed ? rows : null;
    }

    private static void Write(MessageWriter writer, LogId log)
    {
        var (author, incarnation, (seq, id)) = (log.Author, log.Incarnation, log.Invitation);
        writer.Bytes(author.Key).UInt64(incarnation).Varint((ulong)seq);
        if (seq > 0)
        {
            writer.Bytes(id.Hash.ToArray());
        }
    }

    private static LogId ReadLog(ref MessageReader message)
    {
        var author = Did.FromKey(message.Bytes(Did.KeyBytes));
        var incarnation = message.UInt64();
        var seq = message.Varint();
        return new(author, incarnation, seq == 0
            ? InvitationId.None
            : new(EntryFormat.DecodeSeq(seq), new(Hash.Read(message.Bytes(Hash.Bytes)))));
    }

    /// <summary>Writes the gaps below each range: where one begins after the last, and its length.
    /// </summary>
    private static void WriteGaps(MessageWriter writer, Holdings holdings, SeqRange[] ranges)
    {
        writer.Varint((ulong)ranges.Length);
        var (from, gap) = (holdings.Floor, holdings.Head + 1);
        foreach (var range in ranges)
        {
            var missing = range.First - gap;
            writer.Varint(((ulong)(gap - from) << 1) | (missing > 1 ? 1UL : 0));
            if (missing > 1)
            {
                writer.Varint((ulong)missing - 2);
            }

            (from, gap) = (range.First, range.Last + 1);
        }
    }

    private static Holdings ReadHoldings(ref MessageReader message, int flags, long last)
    {
        var floor = (flags & HasFloor) == 0 ? 1 : EntryFormat.DecodeSeq(message.Varint());
        if ((flags & HasGaps) == 0)
        {
            return new(floor, last, IntervalSet.Empty);
        }

        // Each gap takes a byte at least.
        var ranges = new SeqRange[Math.Min(message.Count(1), WireLimits.RangesMax)];
        var (head, from) = (last, floor);
        for (var i = 0; i < ranges.Length; i++)
        {
            var packed = message.Varint();
            var missing = (packed & 1) == 0 ? 1 : checked((long)message.Varint() + 2);
            var gap = checked(from + (long)(packed >> 1));
            head = i == 0 ? gap - 1 : head;
            if (i > 0)
            {
                ranges[i - 1] = new(from, gap - 1);
            }

            from = checked(gap + missing);
        }

        if (ranges.Length > 0)
        {
            ranges[^1] = new(from, last);
        }

        var islands = ImmutableCollectionsMarshal.AsImmutableArray(ranges);
        return new(floor, head, IntervalSet.OfCanonical(islands));
    }
}
