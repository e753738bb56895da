using System.Collections.Immutable;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>
/// A record that has only the subscriptions that have changed since an earlier record of the same
/// connection. Without it, subscribing one by one would write the square of their number.
/// </summary>
/// <param name="Base">The <see cref="SessionRecord.Writes"/> of that earlier record.</param>
/// <param name="Removed">The filters that the client has unsubscribed since.</param>
/// <param name="Record">The session, with the subscriptions that were made since.</param>
internal sealed record SessionAmendment(
    long Base, ImmutableArray<string> Removed, SessionRecord Record)
{
    /// <summary>No version of a record, so an amendment is not read as a session.</summary>
    private const byte Mark = 0;

    /// <summary>Returns null for malformed bytes.</summary>
    public static SessionAmendment? TryDecode(ReadOnlyMemory<byte> bytes) =>
        TryRead(bytes, reader =>
        {
            Require(reader.ReadByte() == Mark);
            var baseWrites = ReadNumber(reader, long.MaxValue);
            var removed = Enumerable.Repeat(reader, ReadLength(reader)).Select(ReadText).ToList();
            var rest = bytes[(int)reader.BaseStream.Position..];
            return SessionRecordFormat.TryDecode(rest) is { } record
                ? new SessionAmendment(baseWrites, [.. removed], record)
                : null;
        });

    public byte[] Encode(int limit)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Mark);
        writer.Write7BitEncodedInt64(Base);
        writer.Write7BitEncodedInt(Removed.Length);
        foreach (var filter in Removed)
        {
            writer.Write(filter);
        }

        writer.Write(RecordRoom.EncodeReduced(Record, limit - (int)bytes.Length));
        return bytes.ToArray();
    }

    /// <summary>It has all changes since its base, so it also fits the records in between.
    /// </summary>
    public bool Amends(SessionRecord whole) =>
        whole.IsOfSameConnection(Record) && whole.Writes >= Base && whole.Writes < Record.Writes;

    /// <summary>Returns a whole record with these changes, if they belong to it.</summary>
    public SessionRecord ApplyTo(SessionRecord whole)
    {
        if (!Amends(whole))
        {
            return whole;
        }

        var changed = Record.Subscriptions.Select(s => s.Filter).Concat(Removed);
        var kept = whole.Subscriptions.ExceptBy(changed, s => s.Filter);
        if (!SubscriptionSections.HasRoomForStarts(kept.Concat(Record.Subscriptions)))
        {
            // A subscription without a start skips nothing.
            kept = kept.Select(s => s with { Start = null });
        }

        var all = kept.Concat(Record.Subscriptions).OrderBy(s => s.Filter, StringComparer.Ordinal);
        return Record with { Subscriptions = [.. all], Author = whole.Author };
    }
}
