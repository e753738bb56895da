using System.Globalization;
using System.Text;
using Values = Gossip.Actors.ILatestValues<System.ReadOnlyMemory<byte>>;

namespace Gossip.Actors.Features.Delayed.Recurring;

/// <summary>
/// How far the instances have come with one expression of a recurring message. It is stored as a
/// delayed message that is never due, so earlier releases replicate it and never publish it. Times
/// are in Unix milliseconds.
/// </summary>
/// <param name="Name">The name of the recurring message.</param>
/// <param name="Expression">Its cron expression.</param>
/// <param name="Zone">The name of its time zone.</param>
/// <param name="Through">All occurrences up to this time were published or skipped.</param>
/// <param name="Next">The first occurrence after that.</param>
internal sealed record RecurrenceRecord(
    string Name, string Expression, string Zone, long Through, long Next)
{
    public const string KeyPrefix = "gossip-recurring/";

    private const string NameHeader = "gossip-recurring";

    /// <summary>No occurrence after this time was skipped.</summary>
    public long CompleteSince { get; init; }

    /// <summary>The last occurrence that was published.</summary>
    public long? Last { get; init; }

    /// <summary>Release 0.6.0 warns unless this is the key of that message's content.</summary>
    public string LastKey { get; init; } = "";

    /// <summary>For how many days nodes have run without one that declares it.</summary>
    public long UndeclaredDays { get; init; }

    public long WrittenAt { get; init; }

    public string? Author { get; private init; }

    /// <summary>The stored version; null for a record that has not been stored.</summary>
    public long? Version { get; init; }

    /// <summary>Two expressions have a record each while a deployment runs both.</summary>
    public string Key =>
        $"{KeyPrefix}{Name}/{Buckets.HashOf(Encoding.UTF8.GetBytes($"{Expression} {Zone}")):x16}";

    public static RecurrenceRecord Begin(Recurrence declared, long start) => new(
        declared.Name, declared.Cron.Expression, declared.Cron.ZoneName, start,
        declared.Cron.FindNext(start))
    {
        CompleteSince = start,
    };

    public static bool IsRecord(Payload write) => write.HeaderOf(NameHeader) is not null;

    /// <summary>Returns null for a delayed message, and for a malformed record.</summary>
    public static RecurrenceRecord? Parse(LatestValue<ReadOnlyMemory<byte>> stored)
    {
        if ((Text(NameHeader), Text("cron"), Text("zone"), Number("through"), Number("next"))
            is not ({ } name, { } expression, { } zone, { } through, { } next))
        {
            return null;
        }

        return new(name, expression, zone, through, next)
        {
            CompleteSince = Number("complete-since") ?? 0,
            Last = Number("last"),
            LastKey = Text("last-key") ?? "",
            UndeclaredDays = Number("undeclared-days") ?? 0,
            WrittenAt = Number("written") ?? 0,
            Author = stored.Author,
            Version = stored.Version,
        };

        string? Text(string header) => stored.Headers.GetValueOrDefault(header);

        long? Number(string header) =>
            long.TryParse(Text(header), NumberStyles.None, CultureInfo.InvariantCulture, out var n)
                ? Math.Min(n, ProtocolLimits.TimeMax)
                : null;
    }

    /// <summary>Returns the records with a name or, if that is null, all of a topic.</summary>
    public static async Task<List<RecurrenceRecord>> ReadAsync(
        Values values, string? name, CancellationToken stop)
    {
        var prefix = name is null ? KeyPrefix : $"{KeyPrefix}{name}/";
        var stored = await values.ListAsync(prefix, cancellationToken: stop).ConfigureAwait(false);
        return [.. stored.Select(Parse).OfType<RecurrenceRecord>()];
    }

    /// <summary>
    /// Of concurrent writes, the one that has come furthest wins. Before the first message, the
    /// earliest start wins, so that an empty node cannot hide what the others have missed.
    /// </summary>
    public Task WriteAsync(Values values, long now, CancellationToken stop)
    {
        var headers = new Dictionary<string, string>
        {
            [Payload.DueHeader] = Format(ProtocolLimits.TimeMax),
            [NameHeader] = Name,
            ["cron"] = Expression,
            ["zone"] = Zone,
            ["through"] = Format(Through),
            ["next"] = Format(Next),
            ["complete-since"] = Format(CompleteSince),
            ["last"] = Format(Last),
            ["last-key"] = LastKey,
            ["undeclared-days"] = Format(UndeclaredDays),
            ["written"] = Format(now),
        };
        var value = OutgoingMessage.Of(Array.Empty<byte>()) with { Headers = headers };
        var rank = Last is null ? ProtocolLimits.TimeMax - Through : Through * 1000;
        var version = Math.Max(rank, (Version ?? 0) + 1);
        var write = LatestWrite.Put(Key, value) with { Version = version };
        return values.WriteAsync([write], PublishOptions.ForSchedules, stop);
    }

    /// <summary>The deletion loses to an occurrence that is published at the same time.</summary>
    public Task DeleteAsync(Values values, CancellationToken stop) => values.WriteAsync(
        [LatestWrite.Delete(Key) with { Version = Version + 1 }],
        PublishOptions.ForSchedules, stop);

    private static string Format(long? number) =>
        number?.ToString(CultureInfo.InvariantCulture) ?? "";
}
