using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>An optional part of a session record, stored as a tag, a length and bytes.</summary>
/// <remarks>
/// Readers skip unknown tags. The records that release 0.3.0 has stored have no sections,
/// so the absence of a section may cause repeats, but must never lose a message.
/// </remarks>
/// <param name="Tag">Identifies the layout. A changed layout needs a new tag.</param>
/// <param name="Write">Writes nothing if the record does not need the section.</param>
/// <param name="Read">Adds the section to a record.</param>
internal sealed record RecordSection(
    byte Tag, Action<BinaryWriter, SessionRecord> Write,
    Func<BinaryReader, SessionRecord, SessionRecord> Read)
{
    private static readonly RecordSection[] All =
    [
        SubscriptionSections.Starts,
        SubscriptionSections.Scans,
        SubscriptionSections.Corrections,
        SubscriptionSections.Times,
        HandoverSections.Exchanges,
        HandoverSections.Fork,
        ClientDetails.Section,
        new(21, WriteDeletion, (_, record) => record with { IsDeletion = true }),
        BridgeProgress.Section,
    ];

    public static void WriteAll(BinaryWriter writer, SessionRecord record)
    {
        using var bytes = new MemoryStream();
        using var content = new BinaryWriter(bytes);
        foreach (var section in All)
        {
            bytes.SetLength(0);
            section.Write(content, record);
            if (bytes.Length > 0)
            {
                writer.Write(section.Tag);
                writer.Write7BitEncodedInt64(bytes.Length);
                writer.Write(bytes.GetBuffer(), 0, (int)bytes.Length);
            }
        }
    }

    public static SessionRecord ReadAll(BinaryReader reader, SessionRecord record)
    {
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var tag = reader.ReadByte();
            var bytes = reader.ReadBytes(ReadLength(reader));
            if (Array.Find(All, section => section.Tag == tag) is { } known)
            {
                using var content = new BinaryReader(new MemoryStream(bytes));
                record = known.Read(content, record);
            }
        }

        return record;
    }

    private static void WriteDeletion(BinaryWriter writer, SessionRecord record)
    {
        if (record.IsDeletion)
        {
            writer.Write(true);
        }
    }
}
