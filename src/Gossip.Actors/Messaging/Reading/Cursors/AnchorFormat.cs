using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>Encodes the entries by which a node recognizes the branches of a cursor.</summary>
/// <remarks>
/// The first byte is 1 if the position and the check (4 bytes) of a <see cref="PlaceAnchor"/>
/// follow. Then come the newest time and a number for each log that the cursor names as seen, which
/// is 0 if the log has no anchor. Otherwise it is 1, plus eight times the anchor's distance from
/// that time, plus 1 if a check (4 bytes) follows, plus 2 if the anchor is assumed, plus 4 if its
/// time was ahead. The slot of an anchor is the last one that the reader has seen. Other numbers
/// are varints.
/// </remarks>
internal static class AnchorFormat
{
    private const ulong HasCheck = 1;
    private const ulong IsAssumed = 2;
    private const ulong WasAhead = 4;
    private const ulong FlagValues = 8;

    /// <summary>Returns no bytes if there is no anchor.</summary>
    public static byte[] Encode(CursorContent.Portable named, PlaceAnchor? place)
    {
        var anchors = named.Anchors.IsEmpty ? [] : named.Seen.Logs.Select(named.AnchorOf).ToList();
        var newest = anchors.Max(anchor => anchor?.Time);
        if (newest is null && place is null)
        {
            return [];
        }

        var writer = new MessageWriter((byte)(place is null ? 0 : 1));
        if (place is var (position, check))
        {
            writer.Varint((ulong)position).UInt32(check);
        }

        writer.Varint((ulong)(newest ?? 0));
        for (var i = 0; i < named.Seen.LogCount; i++)
        {
            Write(anchors.ElementAtOrDefault(i), newest ?? 0, writer);
        }

        return writer.Message.ToArray();
    }

    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static (ImmutableDictionary<LogKey, LogAnchor> Logs, PlaceAnchor? Place) Decode(
        ReadOnlySpan<byte> bytes, MessageFrontier seen)
    {
        var reader = new MessageReader(bytes);
        var hasPlace = reader.Byte();
        Require(hasPlace <= 1);
        PlaceAnchor? place = hasPlace == 0
            ? null
            : new(ReadUpTo(Dot.SeqMax, ref reader), reader.UInt32());
        var newest = ReadUpTo(LogHead.TimeMax, ref reader);
        var anchors = ImmutableDictionary.CreateBuilder<LogKey, LogAnchor>();
        foreach (var log in seen.Logs)
        {
            if (Read(log.LastSeq, newest, ref reader) is { } anchor)
            {
                anchors.Add(log.Log, anchor);
            }
        }

        Require(reader.IsWellFormed);
        return (anchors.ToImmutable(), place);
    }

    private static void Write(LogAnchor? found, long newest, MessageWriter writer)
    {
        if (found is not { } anchor)
        {
            writer.Varint(0);
            return;
        }

        var flags = (anchor.Check is null ? 0 : HasCheck)
            | (anchor.IsAssumed ? IsAssumed : 0)
            | (anchor.WasAhead ? WasAhead : 0);
        writer.Varint(1 + ((ulong)(newest - anchor.Time) * FlagValues) + flags);
        if (anchor.Check is { } check)
        {
            writer.UInt32(check);
        }
    }

    private static LogAnchor? Read(long seq, long newest, ref MessageReader reader)
    {
        var number = reader.Varint();
        if (number == 0)
        {
            return null;
        }

        var (age, flags) = Math.DivRem(number - 1, FlagValues);
        Require(age <= (ulong)newest);
        return new(seq, newest - (long)age, (flags & HasCheck) == 0 ? null : reader.UInt32())
        {
            IsAssumed = (flags & IsAssumed) != 0,
            WasAhead = (flags & WasAhead) != 0,
        };
    }

    private static long ReadUpTo(long max, ref MessageReader reader)
    {
        var number = reader.Varint();
        Require(number <= (ulong)max);
        return (long)number;
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("The anchors of a cursor are malformed.");
        }
    }
}
