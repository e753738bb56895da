using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Reads the fields of one protobuf message, one after the other. It slices instead of copying and
/// allocates nothing, so a claimed length costs nothing until it is checked.
/// </summary>
internal struct ProtobufReader(ReadOnlyMemory<byte> bytes)
{
    /// <summary>Where the bytes of the current field begin, and where the rest does.</summary>
    private int _start;
    private int _at;
    private ulong _number;

    /// <summary>The current field's number.</summary>
    public int Field { get; private set; }

    public WireFormat.WireType Type { get; private set; }

    /// <summary>
    /// Whether the current field holds bytes; a list of numbers may come either way.
    /// </summary>
    public readonly bool IsBytes => Type == WireFormat.WireType.LengthDelimited;

    public readonly ulong Varint => As(WireFormat.WireType.Varint) ? _number : 0;

    public readonly ulong Fixed64 => As(WireFormat.WireType.Fixed64) ? _number : 0;

    /// <summary>The current field's number, whatever its wire type.</summary>
    public readonly ulong Number => _number;

    public readonly ReadOnlyMemory<byte> Bytes =>
        As(WireFormat.WireType.LengthDelimited) ? bytes[_start.._at] : default;

    /// <summary>Where the current field ends.</summary>
    public readonly int End => _at;

    public readonly bool IsAtEnd => _at == bytes.Length;

    /// <summary>Reads the next field; false at the end.</summary>
    /// <exception cref="FormatException">Cut short, or no protobuf.</exception>
    public bool Next()
    {
        if (IsAtEnd)
        {
            return false;
        }

        var all = bytes.Span;
        var tag = NextVarint(all);
        Field = tag is > 7 and <= uint.MaxValue
            ? WireFormat.GetTagFieldNumber((uint)tag)
            : throw new FormatException("A field has no number.");
        Type = WireFormat.GetTagWireType((uint)tag);
        switch (Type)
        {
            case WireFormat.WireType.Varint:
                _number = NextVarint(all);
                break;
            case WireFormat.WireType.Fixed64:
                _number = BinaryPrimitives.ReadUInt64LittleEndian(Take(all, 8));
                break;
            case WireFormat.WireType.Fixed32:
                _number = BinaryPrimitives.ReadUInt32LittleEndian(Take(all, 4));
                break;
            case WireFormat.WireType.LengthDelimited:
                Take(all, NextVarint(all));
                break;
            default:
                throw new FormatException("A field has an unsupported type.");
        }

        return true;
    }

    /// <summary>Reads the next number of a packed list.</summary>
    public ulong NextVarint() => NextVarint(bytes.Span);

    /// <summary>
    /// Counts how often a field occurs in the rest, before anything is allocated.
    /// </summary>
    public readonly int Count(int field)
    {
        var reader = this;
        var count = 0;
        while (reader.Next())
        {
            count += reader.Field == field ? 1 : 0;
        }

        return count;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong NextVarint(ReadOnlySpan<byte> all)
    {
        var value = 0UL;
        for (var shift = 0; shift < 70 && _at < all.Length; shift += 7)
        {
            var part = all[_at++];
            value |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
            {
                return value;
            }
        }

        throw new FormatException("A number is truncated or too long.");
    }

    private ReadOnlySpan<byte> Take(ReadOnlySpan<byte> all, ulong length)
    {
        if (length > (ulong)(all.Length - _at))
        {
            throw new FormatException("A field is longer than the rest of the message.");
        }

        (_start, _at) = (_at, _at + (int)length);
        return all[_start.._at];
    }

    private readonly bool As(WireFormat.WireType type) => Type == type ? true : throw NotOf(type);

    /// <summary>Apart, so that reading a field does not prepare for formatting.</summary>
    private readonly FormatException NotOf(WireFormat.WireType type) =>
        new($"Field {Field} has the type {Type}, not {type}.");
}
