using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Encodes a <see cref="MessageFrontier"/>, in about 19 bytes for a log with one range. Each set
/// has exactly one encoding.
/// </summary>
/// <remarks>
/// For each log, in ascending order: its key, the number of steps, and the steps. A step is the
/// distance of its seq from that of the step before, then its index times four plus a kind: 0 for
/// no buckets, 1 for all, and 2 for the 8 bytes that follow. Numbers are varints, as in protobuf.
/// </remarks>
internal static class FrontierFormat
{
    private const int None = 0;
    private const int All = 1;
    private const int Some = 2;

    public static byte[] Encode(MessageFrontier frontier)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var log in frontier.Logs)
        {
            Write(log, output);
        }

        return output.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Returns as many whole logs as can be encoded in so many bytes, the longest logs first.
    /// </summary>
    public static MessageFrontier Truncate(MessageFrontier frontier, int bytesMax)
    {
        var output = new ArrayBufferWriter<byte>();
        return new(
        [
            .. frontier.Logs.OrderByDescending(log => log.Steps[^1].From)
                .TakeWhile(log => Write(log, output) <= bytesMax)
                .OrderBy(log => log.Log),
        ]);
    }

    /// <summary>
    /// Divides the logs, in their order, into at least one part of at most so many bytes. A log
    /// that is larger by itself, because it has many holes, is cut between two ranges.
    /// </summary>
    public static IEnumerable<MessageFrontier> Split(MessageFrontier frontier, int bytesMax)
    {
        var output = new ArrayBufferWriter<byte>();
        var part = ImmutableArray.CreateBuilder<LogFrontier>();
        var room = bytesMax;
        foreach (var log in frontier.Logs)
        {
            var rest = log;
            for (var bytes = SizeOf(rest); bytes > room; bytes = SizeOf(rest))
            {
                var ranges = bytes > bytesMax ? rest.Ranges.ToArray() : [];
                var count = (int)((long)ranges.Length * room / bytes);
                while (count > 0 && SizeOf(LogFrontier.Of(ranges.AsSpan(..count))) > room)
                {
                    count = count * 15 / 16;
                }

                if (count > 0)
                {
                    part.Add(LogFrontier.Of(ranges.AsSpan(..count)));
                    rest = LogFrontier.Of(ranges.AsSpan(count..));
                }

                Invariant.Holds(part.Count > 0, $"a part of {bytesMax} bytes has no room");
                yield return new(part.DrainToImmutable());
                room = bytesMax;
            }

            part.Add(rest);
            room -= output.WrittenCount;
        }

        yield return new(part.DrainToImmutable());

        int SizeOf(LogFrontier log)
        {
            output.ResetWrittenCount();
            return Write(log, output);
        }
    }

    /// <summary>Allocates a small multiple of the length, which the caller limits.</summary>
    /// <exception cref="FormatException">The bytes are not the encoding of a set.</exception>
    public static MessageFrontier Decode(ReadOnlySpan<byte> bytes)
    {
        var logs = ImmutableArray.CreateBuilder<LogFrontier>();
        while (!bytes.IsEmpty)
        {
            var key = Take(ref bytes, LogKey.Bytes);
            var log = new LogKey(
                BinaryPrimitives.ReadUInt64BigEndian(key),
                BinaryPrimitives.ReadUInt32BigEndian(key[8..]));
            Require(logs.Count == 0 || logs[^1].Log.CompareTo(log) < 0);
            logs.Add(new(log, ReadSteps(ref bytes)));
        }

        return logs.Count == 0 ? MessageFrontier.Empty : new(logs.DrainToImmutable());
    }

    /// <summary>Returns the number of bytes in the output.</summary>
    private static int Write(LogFrontier log, ArrayBufferWriter<byte> output)
    {
        var key = output.GetSpan(LogKey.Bytes);
        BinaryPrimitives.WriteUInt64BigEndian(key, log.Log.High);
        BinaryPrimitives.WriteUInt32BigEndian(key[8..], log.Log.Low);
        output.Advance(LogKey.Bytes);
        WriteNumber(log.Steps.Length, output);
        var seq = 0L;
        foreach (var (from, buckets) in log.Steps)
        {
            var kind = KindOf(buckets);
            WriteNumber(from.Seq - seq, output);
            WriteNumber((from.Index * 4) + kind, output);
            if (kind == Some)
            {
                BinaryPrimitives.WriteUInt64BigEndian(output.GetSpan(8), buckets);
                output.Advance(8);
            }

            seq = from.Seq;
        }

        return output.WrittenCount;
    }

    private static ImmutableArray<LogFrontier.Step> ReadSteps(ref ReadOnlySpan<byte> bytes)
    {
        var count = (int)ReadNumber(ref bytes, bytes.Length / 2);
        var steps = ImmutableArray.CreateBuilder<LogFrontier.Step>(count);
        var last = default(LogFrontier.Step);
        while (steps.Count < count)
        {
            var seq = last.From.Seq + ReadNumber(ref bytes, Dot.SeqMax + 1 - last.From.Seq);
            var (index, kind) = Math.DivRem(
                (int)ReadNumber(ref bytes, (4 * ProtocolLimits.PayloadsPerEntryMax) - 1), 4);
            var buckets = kind switch
            {
                None => 0UL,
                All => MessageRange.AllBuckets,
                _ => BinaryPrimitives.ReadUInt64BigEndian(Take(ref bytes, 8)),
            };
            var from = new MessageSlot(seq, index);
            Require(seq > 0 && from > last.From && from <= new MessageSlot(Dot.SeqMax + 1, 0));
            Require(kind == KindOf(buckets) && buckets != last.Buckets);
            steps.Add(last = new(from, buckets));
        }

        Require(count > 0 && last.Buckets == 0);
        return steps.MoveToImmutable();
    }

    private static int KindOf(ulong buckets) =>
        buckets == 0 ? None : buckets == MessageRange.AllBuckets ? All : Some;

    private static void WriteNumber(long number, ArrayBufferWriter<byte> output)
    {
        var bytes = output.GetSpan(9);
        var length = 0;
        for (; number >= 0x80; number >>= 7)
        {
            bytes[length++] = (byte)(number | 0x80);
        }

        bytes[length] = (byte)number;
        output.Advance(length + 1);
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> bytes, long max)
    {
        var number = 0L;
        for (var shift = 0; ; shift += 7)
        {
            var part = Take(ref bytes, 1)[0];
            number |= (long)(part & 0x7f) << shift;
            Require(shift < 56 && number <= max && (part > 0 || shift == 0));
            if (part < 0x80)
            {
                return number;
            }
        }
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> bytes, int length)
    {
        Require(length <= bytes.Length);
        var taken = bytes[..length];
        bytes = bytes[length..];
        return taken;
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw new FormatException("A set of messages is truncated or malformed.");
        }
    }
}
