using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes the message that tells members of removed nodes.</summary>
internal static class PeerRemovalFormat
{
    /// <summary>A removal has four fields. The rest is for those of later versions.</summary>
    private const int FieldsMax = 6 * PeerRemoval.CountMax;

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
        var all = ProtobufFieldBudget.Parse<Proto.PeerRemovals>(body, FieldsMax).Removals;
        return all.Count <= PeerRemoval.CountMax
            ? new([.. all.Select(Decode)])
            : throw new FormatException(
                $"A message removes {all.Count} peers, but the limit is {PeerRemoval.CountMax}.");
    }

    private static PeerRemoval Decode(Proto.PeerRemoval removal) => new(
        removal.Id,
        removal.Peer.IsEmpty
            ? throw new FormatException("A removal names no peer.")
            : LinkMessageDecoder.Text(removal.Peer.Memory, ProtocolLimits.AddressBytesMax),
        TimeSpan.FromMilliseconds(Math.Min(removal.AgeMs, PeerRemoval.Lifetime.TotalMilliseconds)));
}
