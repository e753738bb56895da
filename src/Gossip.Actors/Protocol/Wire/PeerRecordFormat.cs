using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes <see cref="PeerRecord"/>s.</summary>
internal static class PeerRecordFormat
{
    /// <summary>
    /// Longest record: names of network and region, key, address, time, and room for fields of
    /// later versions.
    /// </summary>
    private const int RecordBytesMax = 768;

    private const int FieldsMax = 16;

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
        var signed = ProtobufFieldBudget.Parse<Proto.SignedPeerRecord>(body, FieldsMax);
        var (bytes, signature) = (signed.Record.Memory, signed.Signature.Memory);
        if (bytes.Length > RecordBytesMax || signature.Length != SignedHeader.SignatureBytes)
        {
            throw new FormatException(
                $"A peer record ({bytes.Length} bytes) or its signature ({signature.Length} "
                + "bytes) has an invalid length.");
        }

        var record = ProtobufFieldBudget.Parse<Proto.PeerRecord>(bytes, FieldsMax);
        var place = LinkMessageDecoder.Text(record.Address.Memory, ProtocolLimits.AddressBytesMax);
        return new(
            Did.FromKey(record.Key.Span),
            LinkMessageDecoder.Text(record.Network.Memory, ProtocolLimits.NetworkBytesMax),
            PeerRecord.IsAddress(place)
                ? place
                : throw new FormatException("A peer record names no address."),
            checked((long)record.TimeMs),
            bytes,
            signature)
        {
            Region = LinkMessageDecoder.Text(record.Region.Memory, ProtocolLimits.RegionBytesMax),
        };
    }
}
