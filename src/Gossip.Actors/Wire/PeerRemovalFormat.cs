using System.Collections.Immutable;
using Google.Protobuf;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Wire;

/// <summary>Encodes and decodes the message that tells members of removed nodes.</summary>
internal static class PeerRemovalFormat
{
    public static Proto.PeerRemovals Encode(GossipMessage.PeerRemovals message) => new()
    {
        Removals =
        {
            message.All.Select(removal => new Proto.PeerRemoval
            {
                Id = removal.Id,
                Peer = ByteString.CopyFromUtf8(removal.Peer),
                AgeMs = (ulong)removal.Age.TotalMilliseconds,
            }),
        },
    };

    /// <exception cref="FormatException">It is malformed, or exceeds a limit.</exception>
    public static GossipMessage.PeerRemovals Decode(ReadOnlyMemory<byte> body)
    {
        const int Field = Proto.PeerRemovals.RemovalsFieldNumber;
        var reader = new ProtobufReader(body);
        var count = reader.Count(Field);
        if (count > PeerRemoval.CountMax)
        {
            throw new FormatException(
                $"A message removes {count} peers, but the limit is {PeerRemoval.CountMax}.");
        }

        var all = ImmutableArray.CreateBuilder<PeerRemoval>(count);
        while (reader.Next())
        {
            if (reader.Field == Field)
            {
                all.Add(Removal(reader.Bytes));
            }
        }

        return new(all.MoveToImmutable());
    }

    private static PeerRemoval Removal(ReadOnlyMemory<byte> body)
    {
        var (id, age, peer) = (0UL, 0UL, "");
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PeerRemoval.IdFieldNumber:
                    id = reader.Fixed64;
                    break;
                case Proto.PeerRemoval.PeerFieldNumber:
                    peer = LinkMessageDecoder.Text(reader.Bytes, ProtocolLimits.AddressBytesMax);
                    break;
                case Proto.PeerRemoval.AgeMsFieldNumber:
                    age = Math.Min(reader.Varint, (ulong)PeerRemoval.Lifetime.TotalMilliseconds);
                    break;
            }
        }

        return peer.Length > 0
            ? new(id, peer, TimeSpan.FromMilliseconds((long)age))
            : throw new FormatException("A removal names no peer.");
    }
}
