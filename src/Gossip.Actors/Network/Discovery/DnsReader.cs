using System.Buffers.Binary;
using System.Text;

namespace Gossip.Actors.Network.Discovery;

/// <summary>
/// Reads a DNS packet field by field. Anybody on the LAN may have sent it: a name takes a bounded
/// number of steps, whatever its pointers do. Source: RFC 1035, section 4.1.
/// </summary>
internal ref struct DnsReader(ReadOnlySpan<byte> packet)
{
    /// <summary>Longest name, in bytes.</summary>
    private const int NameBytesMax = 255;

    /// <summary>Labels and pointers of one name: more than the longest name has.</summary>
    private const int StepsMax = 128;

    private readonly ReadOnlySpan<byte> _packet = packet;
    private int _at;

    public ushort Number() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public uint LongNumber() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    /// <exception cref="FormatException">Fewer bytes are left.</exception>
    public ReadOnlySpan<byte> Take(int count)
    {
        if (count > _packet.Length - _at)
        {
            throw new FormatException("The packet is truncated.");
        }

        _at += count;
        return _packet.Slice(_at - count, count);
    }

    /// <summary>Reads a name, with dots between its labels.</summary>
    /// <exception cref="FormatException">It is too long, or has no end.</exception>
    public string Name()
    {
        var name = new StringBuilder();
        int? next = null;
        for (var step = 0; step < StepsMax && name.Length <= NameBytesMax; step++)
        {
            int length = Take(1)[0];
            switch (length)
            {
                case 0:
                    _at = next ?? _at;
                    return name.ToString();
                case >= 0xc0:
                    // The rest stands at an earlier place of the packet.
                    var place = (length & 0x3f) << 8 | Take(1)[0];
                    next ??= _at;
                    _at = place;
                    break;
                default:
                    name.Append(name.Length > 0 ? "." : "")
                        .Append(Encoding.UTF8.GetString(Take(length)));
                    break;
            }
        }

        throw new FormatException("A name is too long or is not terminated.");
    }
}
