using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Decodes what a sender states about logs: digests of logs or topics, wants.</summary>
/// <remarks>
/// A malformed part makes the whole message malformed: the sender wrote all of it itself.
/// </remarks>
internal static class RowDecoder
{
    /// <param name="body">The message that contains them.</param>
    /// <param name="field">Its field that holds them.</param>
    /// <param name="rowsLeft">How many more the frame may hold.</param>
    public static ImmutableArray<LogDigest> Rows(
        ReadOnlyMemory<byte> body, int field, ref int rowsLeft)
    {
        var reader = new ProtobufReader(body);
        var count = reader.Count(field);
        rowsLeft -= count;
        if (rowsLeft < 0)
        {
            throw new FormatException($"A frame has more than {WireLimits.RowsMax} rows.");
        }

        var rows = ImmutableArray.CreateBuilder<LogDigest>(count);
        while (reader.Next())
        {
            if (reader.Field == field)
            {
                rows.Add(Row(reader.Bytes));
            }
        }

        return rows.DrainToImmutable();
    }

    public static TopicDigest Digest(
        TopicId topic, ReadOnlyMemory<byte> body, ref int rowsLeft)
    {
        var (root, hasRows, isLast, isDifferingOnly) = (default(Hash?), false, false, false);
        var (reconciliation, range) = (default(ReconciliationPart), LogRange.All);
        var (keyedRows, erasures) = (default(ReadOnlyMemory<byte>), UInt128.Zero);
        var quietRoot = UInt128.Zero;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.TopicDigest.RootFieldNumber:
                    root = Hash.Read(reader.Bytes.Span);
                    break;
                case Proto.TopicDigest.HasRowsFieldNumber:
                    hasRows = reader.Varint != 0;
                    break;
                case Proto.TopicDigest.LastFieldNumber:
                    isLast = reader.Varint != 0;
                    break;
                case Proto.TopicDigest.DifferingFieldNumber:
                    isDifferingOnly = reader.Varint != 0;
                    break;
                case Proto.TopicDigest.ReconciliationFieldNumber:
                    reconciliation = Reconciliation(reader.Bytes);
                    break;
                case Proto.TopicDigest.AfterFieldNumber:
                    range = range with { After = Log(reader.Bytes) };
                    break;
                case Proto.TopicDigest.ThroughFieldNumber:
                    range = range with { Through = Log(reader.Bytes) };
                    break;
                case Proto.TopicDigest.KeyedRowsFieldNumber:
                    keyedRows = reader.Bytes;
                    break;
                case Proto.TopicDigest.QuietRootFieldNumber:
                    quietRoot = Prefix(reader.Bytes);
                    break;
                case Proto.TopicDigest.ErasuresFieldNumber:
                    erasures = Prefix(reader.Bytes);
                    break;
            }
        }

        return new(
            topic,
            root ?? throw new FormatException("A topic's digest needs a root."),
            hasRows,
            isLast,
            Rows(body, Proto.TopicDigest.RowsFieldNumber, ref rowsLeft))
        {
            IsDifferingOnly = isDifferingOnly,
            Reconciliation = reconciliation,
            Range = range,
            KeyedRows = keyedRows,
            Erasures = erasures,
            QuietRoot = quietRoot,
        };
    }

    private static ReconciliationPart Reconciliation(ReadOnlyMemory<byte> body)
    {
        ReadOnlyMemory<byte> method = default, key = default, message = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Reconciliation.MethodFieldNumber:
                    method = reader.Bytes;
                    break;
                case Proto.Reconciliation.KeyFieldNumber:
                    key = reader.Bytes;
                    break;
                case Proto.Reconciliation.MessageFieldNumber:
                    message = reader.Bytes;
                    break;
            }
        }

        return method.Length <= WireLimits.MethodBytesMax
            ? new(Encoding.ASCII.GetString(method.Span), Prefix(key), message)
            : throw new FormatException(
                $"A method name has an invalid length of {method.Length} bytes.");
    }

    /// <param name="body">The want.</param>
    /// <param name="headersLeft">How many more headers the frame may ask for.</param>
    public static WantedEntries Want(ReadOnlyMemory<byte> body, ref int headersLeft)
    {
        var (log, wantsProof) = (default(LogId), false);
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Want.LogFieldNumber:
                    log = Log(reader.Bytes);
                    break;
                case Proto.Want.ProofFieldNumber:
                    wantsProof = reader.Varint != 0;
                    break;
            }
        }

        return new(
            log ?? throw new FormatException("A want names no log."),
            Ranges(body, Proto.Want.RangesFieldNumber, 1),
            Seqs(body, Proto.Want.HeadersFieldNumber, ref headersLeft),
            wantsProof);
    }

    public static LogId Log(ReadOnlyMemory<byte> body)
    {
        var (incarnation, admissionSeq) = (0UL, 0UL);
        ReadOnlyMemory<byte> author = default, admissionId = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Log.AuthorFieldNumber:
                    author = reader.Bytes;
                    break;
                case Proto.Log.IncarnationFieldNumber:
                    incarnation = reader.Fixed64;
                    break;
                case Proto.Log.AdmissionSeqFieldNumber:
                    admissionSeq = reader.Varint;
                    break;
                case Proto.Log.AdmissionIdFieldNumber:
                    admissionId = reader.Bytes;
                    break;
            }
        }

        return LogOf(author.Span, incarnation, admissionSeq, admissionId.Span);
    }

    public static LogId Log(Proto.Log log) =>
        LogOf(log.Author.Span, log.Incarnation, log.AdmissionSeq, log.AdmissionId.Span);

    public static LogDigest Row(ReadOnlyMemory<byte> body)
    {
        var (log, floor, head, closure) = (default(LogId), 0UL, 0UL, 0UL);
        var undelivered = 0UL;
        ReadOnlyMemory<byte> headIdPrefix = default, digest = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Row.LogFieldNumber:
                    log = Log(reader.Bytes);
                    break;
                case Proto.Row.FloorFieldNumber:
                    floor = reader.Varint;
                    break;
                case Proto.Row.HeadFieldNumber:
                    head = reader.Varint;
                    break;
                case Proto.Row.HeadIdPrefixFieldNumber:
                    headIdPrefix = reader.Bytes;
                    break;
                case Proto.Row.ClosureFieldNumber:
                    closure = reader.Varint;
                    break;
                case Proto.Row.DigestFieldNumber:
                    digest = reader.Bytes;
                    break;
                case Proto.Row.UndeliveredFieldNumber:
                    undelivered = reader.Varint;
                    break;
            }
        }

        var headSlot = head == 0 ? 0 : EntryFormat.DecodeSeq(head);
        var holdings = new Holdings(
            EntryFormat.DecodeSeq(floor),
            headSlot,
            Ranges(body, Proto.Row.IslandsFieldNumber, headSlot + 2));
        return new(
            log ?? throw new FormatException("A row names no log."),
            holdings,
            holdings.Head < holdings.Floor && headIdPrefix.IsEmpty ? 0 : Prefix(headIdPrefix),
            closure == 0 ? null : EntryFormat.DecodeSeq(closure),
            Prefix(digest))
        {
            Undelivered = undelivered <= head
                ? (long)undelivered
                : throw new FormatException(
                    $"A row has {undelivered} undelivered slots, but its head is {head}."),
        };
    }

    private static LogId LogOf(
        ReadOnlySpan<byte> author, ulong incarnation, ulong admissionSeq,
        ReadOnlySpan<byte> admissionId) => new(
        Did.FromKey(author),
        incarnation,
        admissionSeq == 0 && admissionId.IsEmpty
            ? InvitationId.None
            : new(EntryFormat.DecodeSeq(admissionSeq), new(Hash.Read(admissionId))));

    /// <summary>Reads a set of slots in its one encoding: sorted, disjoint, with gaps.</summary>
    private static IntervalSet Ranges(ReadOnlyMemory<byte> body, int field, long firstMin)
    {
        var reader = new ProtobufReader(body);
        var count = reader.Count(field);
        if (count is 0 or > WireLimits.RangesMax)
        {
            return count == 0
                ? IntervalSet.Empty
                : throw new FormatException(
                    $"A log has {count} ranges, but the limit is {WireLimits.RangesMax}.");
        }

        var ranges = new SeqRange[count];
        var taken = 0;
        while (reader.Next())
        {
            if (reader.Field == field)
            {
                var range = Range(reader.Bytes);
                if (range.First < firstMin)
                {
                    throw new FormatException($"The range {range} begins before {firstMin}.");
                }

                ranges[taken++] = range;
                firstMin = range.Last + 2;
            }
        }

        return IntervalSet.OfCanonical(ImmutableCollectionsMarshal.AsImmutableArray(ranges));
    }

    private static SeqRange Range(ReadOnlyMemory<byte> body)
    {
        var (first, count) = (0UL, 0UL);
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.SlotRange.FirstFieldNumber:
                    first = reader.Varint;
                    break;
                case Proto.SlotRange.CountFieldNumber:
                    count = reader.Varint;
                    break;
            }
        }

        var last = EntryFormat.DecodeSeq(first) + EntryFormat.DecodeSeq(count) - 1;
        return new(EntryFormat.DecodeSeq(first), last);
    }

    /// <summary>Reads slots, packed or one field each: protobuf allows both.</summary>
    private static ImmutableArray<long> Seqs(
        ReadOnlyMemory<byte> body, int field, ref int headersLeft)
    {
        var count = ReadSeqs(body, field, []);
        headersLeft -= count;
        if (headersLeft < 0)
        {
            throw new FormatException(
                $"A frame requests more than {WireLimits.HeadersMax} headers.");
        }

        if (count == 0)
        {
            return [];
        }

        var seqs = new long[count];
        ReadSeqs(body, field, seqs);
        return ImmutableCollectionsMarshal.AsImmutableArray(seqs);
    }

    /// <summary>Counts the slots, and keeps as many as there is room for.</summary>
    private static int ReadSeqs(ReadOnlyMemory<byte> body, int field, Span<long> kept)
    {
        var count = 0;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            if (reader.Field != field)
            {
                continue;
            }

            if (!reader.IsBytes)
            {
                Keep(reader.Varint, kept);
                continue;
            }

            var packed = new ProtobufReader(reader.Bytes);
            while (!packed.IsAtEnd)
            {
                Keep(packed.NextVarint(), kept);
            }
        }

        return count;

        void Keep(ulong seq, Span<long> room)
        {
            if (count < room.Length)
            {
                room[count] = EntryFormat.DecodeSeq(seq);
            }

            count++;
        }
    }

    public static UInt128 Prefix(ReadOnlyMemory<byte> bytes) => bytes.Length == 16
        ? BinaryPrimitives.ReadUInt128BigEndian(bytes.Span)
        : throw new FormatException(
            $"An id prefix or a digest must have 16 bytes, not {bytes.Length}.");
}
