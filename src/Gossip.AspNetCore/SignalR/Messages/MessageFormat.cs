using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>
/// Encodes an envelope, a tag and the fields of a message. Instances of different releases run
/// side by side, so only add tags, or add fields at the end, which earlier releases ignore.
/// </summary>
internal static class MessageFormat
{
    private const int EnvelopeBytes = (4 * sizeof(long)) + sizeof(bool);

    private enum Tag : byte
    {
        Heartbeat = 1,
        Goodbye = 2,
        Probe = 3,
        ProbeAnswer = 4,
        Delivery = 5,
        Request = 6,
        Reply = 7,
        Cancellation = 8,
        Part = 9,
        PaceReport = 10,
    }

    /// <summary>Leaves room for <see cref="WriteEnvelope"/>.</summary>
    public static byte[] Encode(BackplaneMessage message)
    {
        using var stream = new MemoryStream { Position = EnvelopeBytes };
        using var writer = new BinaryWriter(stream);
        Write(writer, message);
        return stream.ToArray();
    }

    public static void WriteEnvelope(byte[] encoded, SenderEnvelope envelope)
    {
        using var writer = new BinaryWriter(new MemoryStream(encoded));
        writer.Write(envelope.Run);
        writer.Write(envelope.Time.Ticks);
        writer.Write(envelope.Count);
        writer.Write(envelope.PreviousTime.Ticks);
        writer.Write(envelope.IsCounted);
    }

    /// <summary>Returns null if the bytes are not a message of the backplane.</summary>
    public static (SenderEnvelope Envelope, BackplaneMessage Message)? TryDecode(byte[] encoded)
    {
        using var reader = new BinaryReader(new MemoryStream(encoded));
        try
        {
            var envelope = new SenderEnvelope(
                reader.ReadInt64(), ReadTime(reader), reader.ReadInt64(), ReadTime(reader),
                reader.ReadBoolean());
            return (envelope, Read(reader));
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null;
        }
    }

    private static void Write(BinaryWriter writer, BackplaneMessage message)
    {
        switch (message)
        {
            case Heartbeat:
                writer.Write((byte)Tag.Heartbeat);
                break;
            case Goodbye:
                writer.Write((byte)Tag.Goodbye);
                break;
            case Probe probe:
                writer.Write((byte)Tag.Probe);
                writer.Write(probe.Run);
                break;
            case ProbeAnswer answer:
                writer.Write((byte)Tag.ProbeAnswer);
                writer.Write(answer.Run);
                writer.Write(answer.ProbedAt.Ticks);
                break;
            case Delivery delivery:
                writer.Write((byte)Tag.Delivery);
                writer.Write(delivery.Hub);
                WriteAudience(writer, delivery.Audience);
                WriteForms(writer, delivery.Message);
                break;
            case Request request:
                writer.Write((byte)Tag.Request);
                writer.Write(request.Id);
                writer.Write((byte)request.Kind);
                writer.Write(request.Hub);
                writer.Write(request.ConnectionId);
                writer.Write(request.Group);
                WriteForms(writer, request.Message);
                break;
            case Reply reply:
                writer.Write((byte)Tag.Reply);
                writer.Write(reply.Id);
                writer.Write((byte)reply.Kind);
                writer.Write(reply.Error);
                WriteForms(writer, reply.Result);
                WriteOtherRuns(writer, reply);
                break;
            case Cancellation cancellation:
                writer.Write((byte)Tag.Cancellation);
                writer.Write(cancellation.Id);
                break;
            case Part part:
                writer.Write((byte)Tag.Part);
                writer.Write(part.Offset);
                writer.Write(part.TotalBytes);
                writer.Write7BitEncodedInt(part.Bytes.Length);
                writer.Write(part.Bytes.Span);
                break;
            case PaceReport report:
                writer.Write((byte)Tag.PaceReport);
                writer.Write(report.Run);
                writer.Write(report.Hub);
                WriteAudience(writer, report.Audience);
                writer.Write(report.PauseBytes);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message));
        }
    }

    private static BackplaneMessage Read(BinaryReader reader) => (Tag)reader.ReadByte() switch
    {
        Tag.Heartbeat => new Heartbeat(),
        Tag.Goodbye => new Goodbye(),
        Tag.Probe => new Probe(reader.ReadInt64()),
        Tag.ProbeAnswer => new ProbeAnswer(reader.ReadInt64(), ReadTime(reader)),
        Tag.Delivery => new Delivery(reader.ReadString(), ReadAudience(reader), ReadForms(reader)),
        Tag.Request => new Request(
            reader.ReadString(), (CallKind)reader.ReadByte(), reader.ReadString(),
            reader.ReadString())
        {
            Group = reader.ReadString(),
            Message = ReadForms(reader),
        },
        Tag.Reply => new Reply(reader.ReadString(), (ReplyKind)reader.ReadByte())
        {
            Error = reader.ReadString(),
            Result = ReadForms(reader),
            OtherRuns = HasMore(reader) ? ReadList(reader, r => r.ReadInt64()) : [],
            MayLackInstances = HasMore(reader) && reader.ReadBoolean(),
        },
        Tag.Cancellation => new Cancellation(reader.ReadString()),
        Tag.Part => new Part(
            reader.ReadInt32(), reader.ReadInt32(), reader.ReadBytes(ReadCount(reader))),
        Tag.PaceReport => new PaceReport(
            reader.ReadInt64(), reader.ReadString(), ReadAudience(reader), reader.ReadInt32()),
        _ => new UnknownMessage(),
    };

    /// <summary>Most replies have nothing to say about other runs, and leave the fields out.
    /// </summary>
    private static void WriteOtherRuns(BinaryWriter writer, Reply reply)
    {
        if (reply.OtherRuns.Length > 0 || reply.MayLackInstances)
        {
            writer.Write7BitEncodedInt(reply.OtherRuns.Length);
            Array.ForEach(reply.OtherRuns, writer.Write);
            writer.Write(reply.MayLackInstances);
        }
    }

    private static bool HasMore(BinaryReader reader) =>
        reader.BaseStream.Position < reader.BaseStream.Length;

    private static void WriteAudience(BinaryWriter writer, Audience audience)
    {
        writer.Write((byte)audience.Kind);
        WriteNames(writer, audience.Names);
        WriteNames(writer, audience.Excluded);
    }

    private static Audience ReadAudience(BinaryReader reader) =>
        new((AudienceKind)reader.ReadByte(), ReadNames(reader), ReadNames(reader));

    private static void WriteNames(BinaryWriter writer, string[] names)
    {
        writer.Write7BitEncodedInt(names.Length);
        Array.ForEach(names, writer.Write);
    }

    private static void WriteForms(BinaryWriter writer, HubPayload message)
    {
        writer.Write7BitEncodedInt(message.Forms.Count);
        foreach (var form in message.Forms)
        {
            writer.Write(form.ProtocolName);
            writer.Write7BitEncodedInt(form.Serialized.Length);
            writer.Write(form.Serialized.Span);
        }
    }

    private static string[] ReadNames(BinaryReader reader) => ReadList(reader, r => r.ReadString());

    private static HubPayload ReadForms(BinaryReader reader) => new(
        ReadList(reader, r => new SerializedMessage(r.ReadString(), r.ReadBytes(ReadCount(r)))));

    private static T[] ReadList<T>(BinaryReader reader, Func<BinaryReader, T> readItem)
    {
        var items = new T[ReadCount(reader)];
        for (var i = 0; i < items.Length; i++)
        {
            items[i] = readItem(reader);
        }

        return items;
    }

    private static int ReadCount(BinaryReader reader)
    {
        var count = reader.Read7BitEncodedInt();
        var left = reader.BaseStream.Length - reader.BaseStream.Position;
        return count >= 0 && count <= left ? count : throw new EndOfStreamException();
    }

    /// <summary>The range keeps sums of times from overflowing.</summary>
    private static TimeSpan ReadTime(BinaryReader reader) =>
        reader.ReadInt64() is >= 0 and < long.MaxValue / 8 and var ticks
            ? new(ticks)
            : throw new FormatException();
}
