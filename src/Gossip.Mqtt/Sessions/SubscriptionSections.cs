using Gossip.Mqtt.Topics;
using static Gossip.Mqtt.Sessions.RecordFields;

namespace Gossip.Mqtt.Sessions;

/// <summary>The sections of a record that say what its subscriptions have yet to get.</summary>
internal static class SubscriptionSections
{
    /// <summary>Cursors can be long, so later subscriptions share the last of these.</summary>
    public const int StartsMax = 8;

    private const long MillisecondsMax = 1L << 48;

    /// <summary>A list of cursors, and for each subscription 0 or its number in the list.</summary>
    public static RecordSection Starts { get; } = new(1, WriteStarts, ReadStarts);

    /// <summary>For each subscription, whether a name follows, and that name.</summary>
    public static RecordSection Scans { get; } = new(2, WriteScans, ReadScans);

    /// <summary>Names, up to the end of the section.</summary>
    public static RecordSection Corrections { get; } = new(3, WriteCorrections, ReadCorrections);

    /// <summary>For each subscription, 0 or its time in milliseconds.</summary>
    public static RecordSection Times { get; } = new(4, WriteTimes, ReadTimes);

    /// <summary>
    /// Whether each start can be stored as it is. Starts that were read from records have no order,
    /// so sharing one among them could skip messages.
    /// </summary>
    public static bool HasRoomForStarts(IEnumerable<ClientSubscription> subscriptions) =>
        subscriptions.Select(s => s.Start?.Cursor).OfType<string>().Distinct().Count() <= StartsMax;

    private static void WriteStarts(BinaryWriter writer, SessionRecord record)
    {
        // An inherited start precedes one of this connection that has the same end.
        var cursors = record.Subscriptions.Select(s => s.Start).OfType<SubscriptionStart>()
            .OrderBy(start => (start.End.Position, start.End.Index, start.Resolved is null))
            .Select(start => start.Cursor).Distinct().Take(StartsMax).ToList();
        if (cursors.Count == 0)
        {
            return;
        }

        writer.Write7BitEncodedInt(cursors.Count);
        cursors.ForEach(writer.Write);
        foreach (var subscription in record.Subscriptions)
        {
            writer.Write7BitEncodedInt(subscription.Start is not { } start ? 0
                : cursors.IndexOf(start.Cursor) is >= 0 and var index ? index + 1
                : cursors.Count);
        }
    }

    private static SessionRecord ReadStarts(BinaryReader reader, SessionRecord record)
    {
        SubscriptionStart?[] starts =
        [
            null,
            .. Enumerable.Repeat(reader, ReadLength(reader))
                .Select(ReadText).Select(cursor => new SubscriptionStart(cursor)),
        ];
        var last = starts.Length - 1;
        return Change(record, s => s with { Start = starts[ReadNumber(reader, last)] });
    }

    private static void WriteScans(BinaryWriter writer, SessionRecord record)
    {
        if (record.Subscriptions.All(s => s.RetainedAfter is null))
        {
            return;
        }

        foreach (var subscription in record.Subscriptions)
        {
            writer.Write(subscription.RetainedAfter is not null);
            if (subscription.RetainedAfter is { } name)
            {
                writer.Write(name);
            }
        }
    }

    private static SessionRecord ReadScans(BinaryReader reader, SessionRecord record) =>
        Change(record, s => s with
        {
            RetainedAfter = reader.ReadBoolean() ? ReadText(reader) : null,
        });

    private static void WriteCorrections(BinaryWriter writer, SessionRecord record)
    {
        foreach (var name in record.Corrections)
        {
            writer.Write(name);
        }
    }

    private static SessionRecord ReadCorrections(BinaryReader reader, SessionRecord record)
    {
        var names = new List<string>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            names.Add(ReadText(reader));
            Require(TopicFilter.IsValidName(names[^1]));
        }

        return record with { Corrections = [.. names] };
    }

    private static void WriteTimes(BinaryWriter writer, SessionRecord record)
    {
        if (record.Subscriptions.All(s => s.MadeAt is null))
        {
            return;
        }

        foreach (var subscription in record.Subscriptions)
        {
            writer.Write7BitEncodedInt64((long)(subscription.MadeAt?.TotalMilliseconds ?? 0));
        }
    }

    private static SessionRecord ReadTimes(BinaryReader reader, SessionRecord record) =>
        Change(record, s => s with
        {
            MadeAt = ReadNumber(reader, MillisecondsMax) is > 0 and var time
                ? TimeSpan.FromMilliseconds(time)
                : null,
        });

    public static SessionRecord Change(
        SessionRecord record, Func<ClientSubscription, ClientSubscription> change) =>
        record with { Subscriptions = [.. record.Subscriptions.Select(change)] };
}
