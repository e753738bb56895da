using Gossip.Actors.Protocol;
using Google.Protobuf;

namespace Gossip.Actors.Wire;

/// <summary>Encodes and decodes <see cref="PeerRecord"/>s.</summary>
internal static class PeerRecordFormat
{
    /// <summary>
    /// Longest record: names of network and region, key, address, time, and room for fields of
    /// later versions.
    /// </summary>
    private const int RecordBytesMax = 768;

    public static byte[] Encode(LocalNode self, long time) => new Proto.PeerRecord
    {
        Network = ByteString.CopyFromUtf8(self.Network),
        Key = ByteString.CopyFrom(self.Did.Key),
        Address = ByteString.CopyFromUtf8(self.ListenAddress),
        TimeMs = (ulong)time,
        Region = ByteString.CopyFromUtf8(self.Region),
    }.ToByteArray();

    public static Proto.SignedPeerRecord Encode(PeerRecord record) => new()
    {
        Record = UnsafeByteOperations.UnsafeWrap(record.Bytes),
        Signature = UnsafeByteOperations.UnsafeWrap(record.Signature),
    };

    /// <summary>
    /// Decodes a signed record. It is copied, because it may be kept much longer than its frame.
    /// </summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    public static PeerRecord Decode(ReadOnlyMemory<byte> body)
    {
        ReadOnlyMemory<byte> record = default, signature = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.SignedPeerRecord.RecordFieldNumber:
                    record = reader.Bytes;
                    break;
                case Proto.SignedPeerRecord.SignatureFieldNumber:
                    signature = reader.Bytes;
                    break;
            }
        }

        return record.Length <= RecordBytesMax && signature.Length == SignedHeader.SignatureBytes
            ? Decode(record.ToArray(), signature.ToArray())
            : throw new FormatException(
                $"A peer record ({record.Length} bytes) or its signature ({signature.Length} "
                + "bytes) has an invalid length.");
    }

    private static PeerRecord Decode(byte[] record, byte[] signature)
    {
        var time = 0UL;
        ReadOnlyMemory<byte> network = default, key = default, address = default, region = default;
        var reader = new ProtobufReader(record);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PeerRecord.NetworkFieldNumber:
                    network = reader.Bytes;
                    break;
                case Proto.PeerRecord.KeyFieldNumber:
                    key = reader.Bytes;
                    break;
                case Proto.PeerRecord.AddressFieldNumber:
                    address = reader.Bytes;
                    break;
                case Proto.PeerRecord.TimeMsFieldNumber:
                    time = reader.Varint;
                    break;
                case Proto.PeerRecord.RegionFieldNumber:
                    region = reader.Bytes;
                    break;
            }
        }

        var place = LinkMessageDecoder.Text(address, ProtocolLimits.AddressBytesMax);
        return new(
            Did.FromKey(key.Span),
            LinkMessageDecoder.Text(network, ProtocolLimits.NetworkBytesMax),
            PeerRecord.IsAddress(place)
                ? place
                : throw new FormatException("A peer record names no address."),
            checked((long)time),
            record,
            signature)
        {
            Region = LinkMessageDecoder.Text(region, ProtocolLimits.RegionBytesMax),
        };
    }
}
