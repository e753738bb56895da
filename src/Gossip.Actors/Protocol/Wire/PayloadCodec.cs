using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Encodes and decodes payload lists. Written by hand, because each published payload passes here
/// on every node: read payloads are slices of the list, and reading to count allocates nothing.
/// </summary>
internal static class PayloadCodec
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private static readonly byte PayloadTag = Tag(Proto.PayloadList.PayloadsFieldNumber);
    private static readonly byte DataTag = Tag(Proto.Payload.DataFieldNumber);
    private static readonly byte HeaderTag = Tag(Proto.Payload.HeadersFieldNumber);
    private static readonly byte NameTag = Tag(Proto.PayloadHeader.NameFieldNumber);
    private static readonly byte ValueTag = Tag(Proto.PayloadHeader.ValueFieldNumber);

    public static byte[] Encode(ReadOnlySpan<Payload> payloads)
    {
        var size = 0;
        foreach (var payload in payloads)
        {
            size += SizeOfBytes(SizeOf(payload));
        }

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var rest = bytes.AsSpan();
        foreach (var payload in payloads)
        {
            WriteHead(PayloadTag, SizeOf(payload), ref rest);
            Write(DataTag, payload.Data.Span, ref rest);
            foreach (var (name, value) in payload.Headers)
            {
                WriteHead(HeaderTag, SizeOf(name, value), ref rest);
                Write(NameTag, name, ref rest);
                Write(ValueTag, value, ref rest);
            }
        }

        return bytes;
    }

    /// <param name="bytes">A payload list.</param>
    /// <param name="expected">How many payloads to make room for.</param>
    /// <param name="repeated">The state of a reader that decodes many lists, or null.</param>
    /// <exception cref="FormatException">The bytes are no payload list.</exception>
    public static ImmutableArray<Payload> Decode(
        ReadOnlyMemory<byte> bytes, int expected, RepeatedHeaders? repeated = null)
    {
        var payloads = ImmutableArray.CreateBuilder<Payload>(
            Math.Min(expected, ProtocolLimits.PayloadsPerEntryMax));
        Read(bytes, payloads, repeated);
        return payloads.DrainToImmutable();
    }

    /// <inheritdoc cref="Entry.PayloadsInPlace"/>
    public static ImmutableArray<Payload> Decode(Entry entry, RepeatedHeaders? headers) =>
        entry.PayloadCount is not (> 0 and var count) ? []
        : entry.IsPartlyErased ? PartlyErased.PayloadsOf(entry)
        : Decode(entry.PayloadList, count, headers);

    /// <exception cref="FormatException">The bytes are no payload list.</exception>
    public static int Count(ReadOnlyMemory<byte> bytes) => Read(bytes, null, null);

    private static int Read(
        ReadOnlyMemory<byte> bytes, ImmutableArray<Payload>.Builder? payloads,
        RepeatedHeaders? repeated)
    {
        var (count, plainBytes) = ReadPlain(bytes, payloads);
        var fields = 2 * count;
        var list = new ProtobufReader(bytes[plainBytes..]);
        while (Next(ref list, ref fields))
        {
            if (list.Field == Proto.PayloadList.PayloadsFieldNumber)
            {
                if (payloads is null)
                {
                    Check(list.Bytes, ref fields);
                }
                else
                {
                    payloads.Add(repeated is null
                        ? ReadPayload(list.Bytes, ref fields)
                        : ReadPayload(list.Bytes, ref fields, repeated));
                }

                if (++count > ProtocolLimits.PayloadsPerEntryMax)
                {
                    throw new FormatException("The payload list has too many payloads.");
                }
            }
        }

        return count;
    }

    private static Payload ReadPayload(ReadOnlyMemory<byte> bytes, ref int fields)
    {
        var (data, headers) = Check(bytes, ref fields);
        return new(data, headers == 0 ? [] : ReadHeaders(bytes, headers));
    }

    private static Payload ReadPayload(
        ReadOnlyMemory<byte> bytes, ref int fields, RepeatedHeaders repeated)
    {
        var (start, end) = ShortField(bytes.Span, 0, DataTag);
        if (end == 0 || end > bytes.Length)
        {
            return ReadPayload(bytes, ref fields);
        }

        var (data, before) = (bytes[start..end], fields);
        if (bytes.Span[end..].SequenceEqual(repeated.Bytes.Span)
            && fields + repeated.Fields <= ProtocolLimits.PayloadFieldsMax)
        {
            fields += repeated.Fields;
            return new(data, repeated.Headers);
        }

        // A second data field would replace the first, so such bytes are not remembered.
        var payload = ReadPayload(bytes, ref fields);
        if (payload.Data.Equals(data))
        {
            (repeated.Bytes, repeated.Fields) = (bytes[end..], fields - before);
            repeated.Headers = payload.Headers;
        }

        return payload;
    }

    /// <summary>
    /// A shortcut for what most lists consist of: reads payloads as long as they have data under 16
    /// KiB and nothing else. Returns how many, and their bytes. It refuses nothing.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static (int Count, int Bytes) ReadPlain(
        ReadOnlyMemory<byte> bytes, ImmutableArray<Payload>.Builder? payloads)
    {
        var (count, at) = (0, 0);
        var all = bytes.Span;
        while (count < ProtocolLimits.PayloadsPerEntryMax
            && ShortField(all, at, PayloadTag) is (var payload, > 0 and var end)
            && ShortField(all, payload, DataTag) is var data && data.End == end
            && end <= all.Length)
        {
            var (head, step) = (data.Start - at, end - at);
            var run = RunOf(all[at..], head, step, ProtocolLimits.PayloadsPerEntryMax - count);
            for (var i = 0; payloads is not null && i < run; i++)
            {
                payloads.Add(new(bytes.Slice(at + i * step + head, step - head)));
            }

            (count, at) = (count + run, at + run * step);
        }

        return (count, at);
    }

    /// <summary>
    /// Counts the payloads that have the size of the first, and so begin alike. The processor can
    /// fetch many of those at once, where it must wait for each length that it has to follow.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int RunOf(ReadOnlySpan<byte> list, int head, int step, int max)
    {
        // A head has six bytes at most.
        var (run, mask) = (1, (1UL << (8 * head)) - 1);
        max = step < sizeof(ulong) ? 1 : Math.Min(max, list.Length / step);
        while (run < max && ((BinaryPrimitives.ReadUInt64LittleEndian(list[(run * step)..])
            ^ BinaryPrimitives.ReadUInt64LittleEndian(list)) & mask) == 0)
        {
            run++;
        }

        return run;
    }

    /// <summary>Bounds of a field's value; zeros unless it has this tag and is short.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (int Start, int End) ShortField(ReadOnlySpan<byte> all, int at, byte tag) =>
        all[at..] is not [var found, var low, var high, ..] || found != tag ? default
        : low < 0x80 ? (at + 2, at + 2 + low)
        : high < 0x80 ? (at + 3, at + 3 + (low & 0x7f) + (high << 7))
        : default;

    /// <summary>Checks one payload; returns its data, and how many headers it has.</summary>
    private static (ReadOnlyMemory<byte> Data, int Headers) Check(
        ReadOnlyMemory<byte> bytes, ref int fields)
    {
        var (data, headers) = (ReadOnlyMemory<byte>.Empty, 0);
        var reader = new ProtobufReader(bytes);
        while (Next(ref reader, ref fields))
        {
            if (reader.Field == Proto.Payload.HeadersFieldNumber)
            {
                CheckHeader(reader.Bytes, ref fields);
                headers++;
            }
            else if (reader.Field == Proto.Payload.DataFieldNumber)
            {
                data = reader.Bytes;
            }
        }

        return (data, headers);
    }

    private static void CheckHeader(ReadOnlyMemory<byte> bytes, ref int fields)
    {
        var reader = new ProtobufReader(bytes);
        while (Next(ref reader, ref fields))
        {
            if (reader.Field is Proto.PayloadHeader.NameFieldNumber
                    or Proto.PayloadHeader.ValueFieldNumber
                && !Utf8.IsValid(reader.Bytes.Span))
            {
                throw new FormatException("A payload's header is not valid UTF-8.");
            }
        }
    }

    private static ImmutableArray<KeyValuePair<string, string>> ReadHeaders(
        ReadOnlyMemory<byte> payload, int count)
    {
        var headers = new KeyValuePair<string, string>[count];
        var reader = new ProtobufReader(payload);
        while (reader.Next())
        {
            if (reader.Field == Proto.Payload.HeadersFieldNumber)
            {
                headers[^count--] = ReadHeader(reader.Bytes);
            }
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(headers);
    }

    private static KeyValuePair<string, string> ReadHeader(ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> name = default, value = default;
        var reader = new ProtobufReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PayloadHeader.NameFieldNumber:
                    name = reader.Bytes;
                    break;
                case Proto.PayloadHeader.ValueFieldNumber:
                    value = reader.Bytes;
                    break;
            }
        }

        return new(StrictUtf8.GetString(name.Span), StrictUtf8.GetString(value.Span));
    }

    private static bool Next(ref ProtobufReader reader, ref int fields) =>
        reader.Next() && (++fields <= ProtocolLimits.PayloadFieldsMax
            ? true
            : throw new FormatException("The payload list has too many fields."));

    private static int SizeOf(Payload payload)
    {
        var size = payload.Data.IsEmpty ? 0 : SizeOfBytes(payload.Data.Length);
        foreach (var (name, value) in payload.Headers)
        {
            size += SizeOfBytes(SizeOf(name, value));
        }

        return size;
    }

    private static int SizeOf(string name, string value) =>
        (name.Length == 0 ? 0 : SizeOfBytes(ByteCountOf(name)))
        + (value.Length == 0 ? 0 : SizeOfBytes(ByteCountOf(value)));

    /// <summary>Returns the size of a field, with its tag and its length.</summary>
    private static int SizeOfBytes(int length) =>
        1 + CodedOutputStream.ComputeLengthSize(length) + length;

    /// <summary>Writes a field; an empty one is left out, as protobuf does.</summary>
    private static void Write(byte tag, ReadOnlySpan<byte> bytes, ref Span<byte> rest)
    {
        if (!bytes.IsEmpty)
        {
            WriteHead(tag, bytes.Length, ref rest);
            bytes.CopyTo(rest);
            rest = rest[bytes.Length..];
        }
    }

    private static void Write(byte tag, string text, ref Span<byte> rest)
    {
        if (text.Length > 0)
        {
            WriteHead(tag, ByteCountOf(text), ref rest);
            rest = rest[Encoding.UTF8.GetBytes(text, rest)..];
        }
    }

    /// <summary>Also refuses text that UTF-8 cannot encode.</summary>
    private static int ByteCountOf(string text) =>
        Ascii.IsValid(text) ? text.Length : StrictUtf8.GetByteCount(text);

    private static void WriteHead(byte tag, int length, ref Span<byte> rest)
    {
        rest[0] = tag;
        var at = 1;
        for (var left = (uint)length; ; left >>= 7)
        {
            rest[at++] = (byte)(left > 0x7f ? left | 0x80 : left);
            if (left <= 0x7f)
            {
                break;
            }
        }

        rest = rest[at..];
    }

    private static byte Tag(int field) =>
        (byte)WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited);
}
