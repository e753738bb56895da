using System.Buffers.Binary;

namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>
/// Reads a message of a method. What is missing or badly written reads as zero, and everything
/// after it too; <see cref="IsWellFormed"/> tells at the end.
/// </summary>
internal ref struct MessageReader(ReadOnlySpan<byte> message)
{
    private ReadOnlySpan<byte> _rest = message;
    private bool _isMalformed;

    /// <summary>Bytes that are not read yet.</summary>
    public readonly int Length => _rest.Length;

    /// <summary>Everything read was there, and nothing else is.</summary>
    public readonly bool IsWellFormed => !_isMalformed && _rest.IsEmpty;

    /// <summary>Whether something that was read was missing or badly written.</summary>
    public readonly bool HasFailed => _isMalformed;

    public byte Byte() => Bytes(1) is [var value] ? value : (byte)0;

    public uint UInt32() => Bytes(4) is { Length: 4 } bytes
        ? BinaryPrimitives.ReadUInt32LittleEndian(bytes)
        : 0;

    public ulong UInt48() => Bytes(6) is { Length: 6 } bytes
        ? BinaryPrimitives.ReadUInt32LittleEndian(bytes)
            | ((ulong)BinaryPrimitives.ReadUInt16LittleEndian(bytes[4..]) << 32)
        : 0;

    public ulong UInt64() => Bytes(8) is { Length: 8 } bytes
        ? BinaryPrimitives.ReadUInt64LittleEndian(bytes)
        : 0;

    public UInt128 UInt128() => Bytes(16) is { Length: 16 } bytes
        ? BinaryPrimitives.ReadUInt128LittleEndian(bytes)
        : 0;

    /// <summary>LEB128 in its shortest form.</summary>
    public ulong Varint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Byte();
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                var isShortest = shift == 0 || (next > 0 && value >> shift == next);
                return isShortest ? value : Fail();
            }
        }

        return Fail();
    }

    /// <summary>
    /// How many items follow, each of so many bytes or more. More than fit into the rest are
    /// malformed: nothing is ever allocated for a mere claim.
    /// </summary>
    public int Count(int bytesEach)
    {
        var count = Varint();
        return count <= (ulong)(_rest.Length / bytesEach) ? (int)count : (int)Fail();
    }

    /// <summary>Empty if there are fewer.</summary>
    public ReadOnlySpan<byte> Bytes(int count)
    {
        if (count > _rest.Length)
        {
            Fail();
            return [];
        }

        var bytes = _rest[..count];
        _rest = _rest[count..];
        return bytes;
    }

    private ulong Fail()
    {
        _isMalformed = true;
        _rest = [];
        return 0;
    }
}
