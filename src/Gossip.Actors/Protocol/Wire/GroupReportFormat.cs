using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes and decodes the envelope in which sessions carry a group's status.</summary>
internal static class GroupReportFormat
{
    /// <summary>The longest time that a status can state, such as its age or its lifetime.
    /// </summary>
    public static readonly TimeSpan DurationMax = TimeSpan.FromHours(1);

    public static Proto.GroupReport Encode(GossipMessage.GroupReport report, ByteString topic) =>
        new()
        {
            Topic = topic,
            Status = UnsafeByteOperations.UnsafeWrap(report.Status),
            Signature = UnsafeByteOperations.UnsafeWrap(report.Signature),
            AgeMs = (ulong)Math.Max(0, report.Age.TotalMilliseconds),
            Request = (uint)report.Request,
        };

    /// <summary>Reads only the envelope, so that a stranger's status costs nothing more.</summary>
    public static GossipMessage.GroupReport Decode(TopicId topic, ReadOnlyMemory<byte> body)
    {
        ReadOnlyMemory<byte> status = default, signature = default;
        var age = 0UL;
        var request = StatusRequest.None;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.GroupReport.StatusFieldNumber:
                    status = reader.Bytes;
                    break;
                case Proto.GroupReport.SignatureFieldNumber:
                    signature = reader.Bytes;
                    break;
                case Proto.GroupReport.AgeMsFieldNumber:
                    age = reader.Varint;
                    break;
                case Proto.GroupReport.RequestFieldNumber:
                    request = (StatusRequest)Math.Min(reader.Varint, (ulong)StatusRequest.Relayed);
                    break;
            }
        }

        return status.Length <= WireLimits.GroupStatusBytesMax
            && signature.Length == SignedHeader.SignatureBytes
            ? new(topic, status, signature, Duration(age)) { Request = request }
            : throw new FormatException(
                $"A group's status has {status.Length} bytes and a signature of "
                + $"{signature.Length}.");
    }

    public static TimeSpan Duration(ulong milliseconds) =>
        TimeSpan.FromMilliseconds(Math.Min(milliseconds, DurationMax.TotalMilliseconds));
}
