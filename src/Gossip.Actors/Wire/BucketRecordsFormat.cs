using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Google.Protobuf;

namespace Gossip.Actors.Wire;

/// <summary>
/// Encodes <see cref="BucketRecords"/>, in 6 bytes for a typical bucket and 32 KiB at most.
/// </summary>
/// <remarks>
/// For each bucket that has a record, in ascending order: its number, the version, flags (1 held,
/// 2 on probation), the suspects, the end of the retry delay, and the number of messages. For each
/// message: the key of its log as a fixed64 and a fixed32, its seq, its index, the count of
/// attempts and their state. Numbers are encoded as in protobuf.
/// </remarks>
internal static class BucketRecordsFormat
{
    private const int Held = 1;
    private const int OnProbation = 2;

    /// <summary>Leaves room to add to a count.</summary>
    private const int CountMax = int.MaxValue / 2;

    public static ByteString Encode(BucketRecords records)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, 256, leaveOpen: true))
        {
            foreach (var (bucket, record) in records.All.Index().Where(r => r.Item.Version > 0))
            {
                output.WriteInt32(bucket);
                Write(record, output);
            }
        }

        return UnsafeByteOperations.UnsafeWrap(bytes.ToArray());
    }

    /// <exception cref="FormatException">A number is out of range.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are truncated.</exception>
    public static BucketRecords Decode(ByteString bytes)
    {
        var records = BucketRecords.None.All.ToBuilder();
        using var input = bytes.CreateCodedInput();
        for (var bucket = -1; !input.IsAtEnd;)
        {
            bucket = (int)ReadNumber(input, bucket + 1, Buckets.Count - 1);
            records[bucket] = ReadRecord(input);
        }

        return new(records.MoveToImmutable());
    }

    private static void Write(BucketRecord record, CodedOutputStream output)
    {
        output.WriteInt64(Math.Min(record.Version, GroupStatusFormat.NumberMax));
        output.WriteInt32((record.IsHeld ? Held : 0) | (record.IsOnProbation ? OnProbation : 0));
        output.WriteInt32(record.Suspects);
        output.WriteInt64(Math.Max(0, record.RetryAt));
        output.WriteInt32(record.Attempts.Length);
        foreach (var (log, slot, count, state) in record.Attempts)
        {
            output.WriteFixed64(log.High);
            output.WriteFixed32(log.Low);
            output.WriteInt64(slot.Seq);
            output.WriteInt32(slot.Index);
            output.WriteInt32(Math.Min(count, CountMax));
            output.WriteInt32((int)state);
        }
    }

    private static BucketRecord ReadRecord(CodedInputStream input)
    {
        var version = ReadNumber(input, 1, GroupStatusFormat.NumberMax);
        var flags = ReadNumber(input, 0, Held | OnProbation);
        return new(version)
        {
            IsHeld = (flags & Held) != 0,
            IsOnProbation = (flags & OnProbation) != 0,
            Suspects = (int)ReadNumber(input, 0, BucketRecord.SuspectsMax),
            RetryAt = ReadNumber(input, 0, GroupStatusFormat.NumberMax),
            Attempts = ReadAttempts(input),
        };
    }

    private static ImmutableArray<MessageAttempts> ReadAttempts(CodedInputStream input)
    {
        var count = (int)ReadNumber(input, 0, BucketRecord.MessagesMax);
        var messages = ImmutableArray.CreateBuilder<MessageAttempts>(count);
        while (messages.Count < count)
        {
            messages.Add(new(
                new(input.ReadFixed64(), input.ReadFixed32()),
                new(ReadNumber(input, 1, Dot.SeqMax), (int)ReadNumber(input, 0, int.MaxValue)),
                (int)ReadNumber(input, 0, CountMax),
                (AttemptState)ReadNumber(input, 0, (long)AttemptState.Interrupted)));
        }

        return messages.MoveToImmutable();
    }

    private static long ReadNumber(CodedInputStream input, long min, long max) =>
        input.ReadInt64() is var number && number >= min && number <= max
            ? number
            : throw new FormatException("The record of a bucket is malformed.");
}
