using System.Buffers;
using System.Buffers.Binary;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>Writes a message of a method: what kind it is, and its fields.</summary>
internal sealed class MessageWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public MessageWriter(byte kind) => Byte(kind);

    public ReadOnlyMemory<byte> Message => _bytes.WrittenMemory;

    public int Length => _bytes.WrittenCount;

    /// <summary>Continues with an empty buffer, for a message that is sent in pieces.</summary>
    public void Clear() => _bytes.ResetWrittenCount();

    public MessageWriter Byte(byte value)
    {
        _bytes.GetSpan(1)[0] = value;
        return Wrote(1);
    }

    public MessageWriter UInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(_bytes.GetSpan(4), value);
        return Wrote(4);
    }

    public MessageWriter UInt48(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.GetSpan(8), value);
        return Wrote(6);
    }

    public MessageWriter UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.GetSpan(8), value);
        return Wrote(8);
    }

    public MessageWriter UInt128(UInt128 value)
    {
        BinaryPrimitives.WriteUInt128LittleEndian(_bytes.GetSpan(16), value);
        return Wrote(16);
    }

    /// <summary>LEB128.</summary>
    public MessageWriter Varint(ulong value)
    {
        for (; value >= 0x80; value >>= 7)
        {
            Byte((byte)(value | 0x80));
        }

        return Byte((byte)value);
    }

    public MessageWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        _bytes.Write(bytes);
        return this;
    }

    private MessageWriter Wrote(int count)
    {
        _bytes.Advance(count);
        return this;
    }
}
