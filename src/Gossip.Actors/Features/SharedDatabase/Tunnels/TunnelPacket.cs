using System.Buffers.Binary;
using Gossip.Actors.Features.SharedDatabase.Registry;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>The values are part of the protocol between releases.</summary>
internal enum TunnelPacketKind : byte
{
    /// <summary>Asks for a tunnel. It is repeated, because the peer may not listen yet.</summary>
    Open = 1,

    /// <summary>Has the next bytes. An empty one accepts a tunnel, or only grants room.</summary>
    Data = 2,

    /// <summary>The sender writes nothing more.</summary>
    End = 3,

    /// <summary>The sender has no such tunnel.</summary>
    Reset = 4,
}

/// <summary>One packet of a tunnel through the database. Unknown kinds are ignored.</summary>
/// <param name="Kind">What it means.</param>
/// <param name="Sender">The instance to which answers go. Only TLS proves who that is.</param>
/// <param name="Tunnel">The random id that the dialing side gave to the tunnel.</param>
internal readonly record struct TunnelPacket(TunnelPacketKind Kind, long Sender, long Tunnel)
{
    public const int DataBytesMax = IPacketChannel.PacketBytesMax - HeaderBytes;

    private const int HeaderBytes = 1 + (4 * sizeof(long));

    /// <summary>
    /// Counts the packets of data and the end, from 0. It reveals repeated and lost ones, and keeps
    /// the server from merging equal ones.
    /// </summary>
    public long Number { get; init; }

    /// <summary>The total <see cref="Cost"/> of the packets that the sender has read.</summary>
    public long Consumed { get; init; }

    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>How much of the receiver's window it takes. Small packets cost memory too.
    /// </summary>
    public int Cost => CostOf(Data.Length);

    public static int CostOf(int dataBytes) => dataBytes == 0 ? 0 : dataBytes + (2 * HeaderBytes);

    /// <summary>Returns null for bytes that are no packet.</summary>
    public static TunnelPacket? Decode(byte[] bytes) => bytes.Length < HeaderBytes
        ? null
        : new((TunnelPacketKind)bytes[0], ReadField(bytes, 0), ReadField(bytes, 1))
        {
            Number = ReadField(bytes, 2),
            Consumed = ReadField(bytes, 3),
            Data = bytes.AsMemory(HeaderBytes),
        };

    public byte[] Encode()
    {
        var bytes = new byte[HeaderBytes + Data.Length];
        bytes[0] = (byte)Kind;
        ReadOnlySpan<long> fields = [Sender, Tunnel, Number, Consumed];
        for (var index = 0; index < fields.Length; index++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(FieldOf(bytes, index), fields[index]);
        }

        Data.CopyTo(bytes.AsMemory(HeaderBytes));
        return bytes;
    }

    private static long ReadField(byte[] bytes, int index) =>
        BinaryPrimitives.ReadInt64LittleEndian(FieldOf(bytes, index));

    private static Span<byte> FieldOf(byte[] bytes, int index) =>
        bytes.AsSpan(1 + (index * sizeof(long)));
}
