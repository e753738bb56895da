using System.Collections.Immutable;
using Google.Protobuf;
using Gossip.Actors.Features.Groups.Rules;

namespace Gossip.Actors.Features.Groups.Formats;

/// <summary>
/// Encodes <see cref="BucketRecords"/> in two fields. The first has what release 0.6.0 reads, in 6
/// bytes for a typical bucket and 32 KiB at most. The second has all attempts, in about 20 bytes
/// for a failing message, and each different error once.
/// </summary>
/// <remarks>
/// <para>
/// The first field has, for each bucket with a record, in ascending order: its number, the version,
/// flags (1 held, 2 on probation), all suspects as a count, the end of the retry delay, and the
/// number of messages. For each message: the key of its log as a fixed64 and a fixed32, its seq,
/// its index, the count of attempts and their state.
/// </para>
/// <para>
/// The second has, for each bucket with attempts or suspects, in ascending order: its number, the
/// count of unnamed suspects, and the number of messages. For each message: its state plus flags (4
/// if the key of a log follows, because it differs from the last; 8 if outputs follow; 16 if an
/// error follows), its seq, its index, the counts of attempts and crashes, the time of the first
/// failure, the signed distance to the next attempt, the count and digest of outputs, and the
/// number of its error. Errors are numbered from 0 through all buckets, and the first use of a
/// number is followed by the text. Numbers and texts are as in protobuf.
/// </para>
/// </remarks>
internal static class BucketRecordsFormat
{
    private const int Held = 1;
    private const int OnProbation = 2;

    private const int StateBits = 3;
    private const int HasLog = 4;
    private const int HasOutputs = 8;
    private const int HasError = 16;

    /// <summary>The most messages of a bucket in the first field.</summary>
    private const int AbridgedMax = 16;

    /// <summary>The least size of a message in the second field.</summary>
    private const int MessageBytesMin = 7;

    /// <summary>Leaves room to add to a count.</summary>
    private const int CountMax = int.MaxValue / 2;

    public static ByteString Encode(BucketRecords records) =>
        Encode(records, static record => record.Version > 0, Write);

    public static ByteString EncodeAttempts(BucketRecords records)
    {
        Dictionary<string, int> errors = new(StringComparer.Ordinal);
        return Encode(
            records,
            static record => record.Version > 0 && !record.IsAbridged && HasDetails(record),
            (record, output) => WriteAttempts(record, output, errors));
    }

    /// <exception cref="FormatException">A number is out of range.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are truncated.</exception>
    public static BucketRecords Decode(ByteString bytes, ByteString attempts)
    {
        var records = BucketRecords.None.All.ToBuilder();
        List<string> errors = [];
        Decode(bytes, (bucket, input) => records[bucket] = ReadRecord(input));
        Decode(attempts, (bucket, input) => records[bucket] = records[bucket].Version > 0
            ? ReadDetails(records[bucket], input, attempts.Length, errors)
            : throw Malformed());
        return new(records.MoveToImmutable());
    }

    private static bool HasDetails(BucketRecord record) =>
        !record.Attempts.IsEmpty || record.Suspects > 0;

    private static ByteString Encode(
        BucketRecords records, Predicate<BucketRecord> includes,
        Action<BucketRecord, CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, 256, leaveOpen: true))
        {
            foreach (var (bucket, record) in records.All.Index().Where(r => includes(r.Item)))
            {
                output.WriteInt32(bucket);
                write(record, output);
            }
        }

        return UnsafeByteOperations.UnsafeWrap(bytes.ToArray());
    }

    private static void Decode(ByteString bytes, Action<int, CodedInputStream> read)
    {
        using var input = bytes.CreateCodedInput();
        for (var bucket = -1; !input.IsAtEnd;)
        {
            bucket = (int)ReadNumber(input, bucket + 1, Buckets.Count - 1);
            read(bucket, input);
        }
    }

    private static void Write(BucketRecord record, CodedOutputStream output)
    {
        var listed = record.Attempts
            .Where(message => message.State != AttemptState.Suspected || message.Count > 0)
            .Take(AbridgedMax).ToList();
        var suspects =
            record.Suspects + record.Attempts.Count(m => m.State == AttemptState.Suspected);
        output.WriteInt64(Math.Min(record.Version, GroupStatusFormat.NumberMax));
        output.WriteInt32((record.IsHeld ? Held : 0) | (record.IsOnProbation ? OnProbation : 0));
        output.WriteInt32(Math.Min(suspects, BucketRecord.SuspectsMax));
        output.WriteInt64(Math.Max(0, record.RetryAt));
        output.WriteInt32(listed.Count);
        foreach (var (log, slot, count, state) in listed)
        {
            output.WriteFixed64(log.High);
            output.WriteFixed32(log.Low);
            output.WriteInt64(slot.Seq);
            output.WriteInt32(slot.Index);
            output.WriteInt32(Math.Min(count, CountMax));
            output.WriteInt32((int)(state == AttemptState.Suspected ? AttemptState.Failed : state));
        }
    }

    private static void WriteAttempts(
        BucketRecord record, CodedOutputStream output, Dictionary<string, int> errors)
    {
        output.WriteInt32(record.Suspects);
        output.WriteInt32(record.Attempts.Length);
        var log = default(LogKey);
        foreach (var message in record.Attempts)
        {
            var since = Math.Max(0, message.Since);
            output.WriteInt32((int)message.State | (message.Log == log ? 0 : HasLog)
                | (message.Outputs > 0 ? HasOutputs : 0) | (message.Error is null ? 0 : HasError));
            if (message.Log != log)
            {
                log = message.Log;
                output.WriteFixed64(log.High);
                output.WriteFixed32(log.Low);
            }

            output.WriteInt64(message.Slot.Seq);
            output.WriteInt32(message.Slot.Index);
            output.WriteInt32(Math.Min(message.Count, CountMax));
            output.WriteInt32(Math.Min(message.Crashes, CountMax));
            output.WriteInt64(since);
            output.WriteSInt64(message.RetryAt - since);
            if (message.Outputs > 0)
            {
                output.WriteInt32(Math.Min(message.Outputs, CountMax));
                output.WriteFixed64(message.OutputsDigest);
            }

            if (message.Error is { } error)
            {
                var isNew = errors.TryAdd(error, errors.Count);
                output.WriteInt32(errors[error]);
                if (isNew)
                {
                    output.WriteString(error);
                }
            }
        }
    }

    private static BucketRecord ReadDetails(
        BucketRecord record, CodedInputStream input, int bytes, List<string> errors)
    {
        var suspects = (int)ReadNumber(input, 0, BucketRecord.SuspectsMax);
        var count = (int)ReadNumber(
            input, 0, Math.Min(BucketRecord.MessagesMax, bytes / MessageBytesMin));
        var messages = ImmutableArray.CreateBuilder<MessageAttempts>(count);
        for (var log = default(LogKey); messages.Count < count;)
        {
            var flags = ReadNumber(input, 0, StateBits | HasLog | HasOutputs | HasError);
            log = (flags & HasLog) == 0 ? log : new(input.ReadFixed64(), input.ReadFixed32());
            var message = new MessageAttempts(
                log, ReadSlot(input), (int)ReadNumber(input, 0, CountMax),
                (AttemptState)(flags & StateBits))
            {
                Crashes = (int)ReadNumber(input, 0, CountMax),
                Since = ReadNumber(input, 0, GroupStatusFormat.NumberMax),
            };
            var hasOutputs = (flags & HasOutputs) != 0;
            messages.Add(message with
            {
                RetryAt = Math.Clamp(
                    message.Since + input.ReadSInt64(), 0, GroupStatusFormat.NumberMax),
                Outputs = hasOutputs ? (int)ReadNumber(input, 1, CountMax) : 0,
                OutputsDigest = hasOutputs ? input.ReadFixed64() : 0,
                Error = (flags & HasError) == 0 ? null : ReadError(input, errors),
            });
        }

        return record with
        {
            Suspects = suspects,
            Attempts = [.. FailureText.Limit(messages)],
            IsAbridged = false,
        };
    }

    private static string ReadError(CodedInputStream input, List<string> errors)
    {
        var number = (int)ReadNumber(input, 0, errors.Count);
        if (number == errors.Count)
        {
            errors.Add(LinkMessageDecoder.Text(input.ReadBytes().Memory, FailureText.BytesMax));
        }

        return errors[number];
    }

    private static BucketRecord ReadRecord(CodedInputStream input)
    {
        var version = ReadNumber(input, 1, GroupStatusFormat.NumberMax);
        var flags = ReadNumber(input, 0, Held | OnProbation);
        var record = new BucketRecord(version)
        {
            IsHeld = (flags & Held) != 0,
            IsOnProbation = (flags & OnProbation) != 0,
            Suspects = (int)ReadNumber(input, 0, BucketRecord.SuspectsMax),
            RetryAt = ReadNumber(input, 0, GroupStatusFormat.NumberMax),
            Attempts = ReadAttempts(input),
        };
        return record with { IsAbridged = HasDetails(record) };
    }

    private static ImmutableArray<MessageAttempts> ReadAttempts(CodedInputStream input)
    {
        var count = (int)ReadNumber(input, 0, AbridgedMax);
        var messages = ImmutableArray.CreateBuilder<MessageAttempts>(count);
        while (messages.Count < count)
        {
            messages.Add(new(
                new(input.ReadFixed64(), input.ReadFixed32()),
                ReadSlot(input),
                (int)ReadNumber(input, 0, CountMax),
                (AttemptState)ReadNumber(input, 0, (long)AttemptState.Interrupted)));
        }

        return messages.MoveToImmutable();
    }

    private static MessageSlot ReadSlot(CodedInputStream input) =>
        new(ReadNumber(input, 1, Dot.SeqMax), (int)ReadNumber(input, 0, int.MaxValue));

    private static FormatException Malformed() => new("The record of a bucket is malformed.");

    private static long ReadNumber(CodedInputStream input, long min, long max) =>
        input.ReadInt64() is var number && number >= min && number <= max
            ? number
            : throw Malformed();
}
