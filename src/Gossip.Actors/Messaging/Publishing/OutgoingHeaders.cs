using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// Combines the headers of a payload with its options. The payload's own take precedence, then the
/// partition key, the subject and the times of the options, and then their other headers.
/// </summary>
internal static class OutgoingHeaders
{
    /// <exception cref="GossipException">payload-header-invalid.</exception>
    public static Payload Add(Payload payload, PublishOptions options, WriteTime time)
    {
        var added = (options.Headers?.Count ?? 0) + (options.PartitionKey is null ? 0 : 1)
            + (options.Subject is null ? 0 : 1) + (options.TimeToLive is null ? 0 : 1)
            + (options.HasDelay ? 1 : 0) + (options.DelayKey is null ? 0 : 1);
        if (added == 0)
        {
            return payload;
        }

        var all = ImmutableArray.CreateBuilder<KeyValuePair<string, string>>(
            payload.Headers.Length + added);
        all.AddRange(payload.Headers);
        foreach (var (name, value) in options.Headers?.AsEnumerable() ?? [])
        {
            if (!IsReplaced(name, options))
            {
                AddIfMissing(name, value ?? throw NullValue(name));
            }
        }

        AddIfMissing(Buckets.KeyHeader, options.PartitionKey);
        AddIfMissing(Payload.SubjectHeader, options.Subject);
        AddIfMissing(Payload.DelayKeyHeader, options.DelayKey);
        var due = After(time.Now, options.Delay ?? TimeSpan.Zero);
        if (options.HasDelay)
        {
            // Rounded up to milliseconds, because the message must not be early.
            due = After(due, TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond - 1));
            AddIfMissing(Payload.DueHeader, MessageExpiry.Format(due));
        }

        if (options.TimeToLive is { } timeToLive)
        {
            var expiry = After(After(due, time.Lead), timeToLive);
            AddIfMissing(MessageExpiry.Header, MessageExpiry.Format(expiry));
        }

        return payload with { Headers = all.DrainToImmutable() };

        void AddIfMissing(string name, string? value)
        {
            if (value is not null && !Has(payload, name))
            {
                all.Add(new(name, value));
            }
        }
    }

    /// <summary>Never overflows, and counts a negative duration as zero.</summary>
    private static DateTimeOffset After(DateTimeOffset start, TimeSpan duration) =>
        start.AddTicks(Math.Clamp(duration.Ticks, 0, (DateTimeOffset.MaxValue - start).Ticks));

    private static bool Has(Payload payload, string name) =>
        (ContentTypes.IsHeader(name) ? ContentTypes.Of(payload) : payload.HeaderOf(name)) != null;

    private static bool IsReplaced(string name, PublishOptions options) =>
        (name == Buckets.KeyHeader && options.PartitionKey is not null)
        || (name == MessageExpiry.Header && options.TimeToLive is not null)
        || (name == Payload.DueHeader && options.HasDelay)
        || (name == Payload.DelayKeyHeader && options.DelayKey is not null)
        || (name == Payload.SubjectHeader && options.Subject is not null);

    private static GossipException NullValue(string name) =>
        new("payload-header-invalid", $"The value of the header '{name}' is null.");
}
