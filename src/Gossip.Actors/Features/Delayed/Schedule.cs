using System.Globalization;
using Gossip.Actors.Features.Delayed.Rules;

namespace Gossip.Actors.Features.Delayed;

/// <summary>A delayed message, as it is stored in a latest-value topic.</summary>
internal sealed class Schedule(LatestValue<ReadOnlyMemory<byte>> stored)
{
    /// <summary>Holds the partition key of the message.</summary>
    public const string KeyHeader = MessagePrefix + Buckets.KeyHeader;

    /// <summary>Keeps the message's own expiry, key and id from acting on its schedule.</summary>
    private const string MessagePrefix = "message:";

    private const string IndexHeader = "gossip-index";

    /// <summary>
    /// Holds the message id of a schedule with a delay key. Stored schedules have the id under this
    /// name, so it cannot change.
    /// </summary>
    private const string KeyedIdHeader = MessagePrefix + "gossip-delay-id";

    /// <summary>The delay key, or else the message id.</summary>
    public string Name => stored.Key;

    public string MessageId => stored.Headers.GetValueOrDefault(KeyedIdHeader) ?? Name;

    public string Author => stored.Author;

    public long Version => stored.Version;

    /// <summary>Null if the schedule is malformed.</summary>
    public DateTimeOffset? DueAt =>
        MessageExpiry.Parse(stored.Headers.GetValueOrDefault(Payload.DueHeader));

    /// <summary>Orders the messages of one call, which share their due time.</summary>
    public int Index => int.TryParse(
        stored.Headers.GetValueOrDefault(IndexHeader), CultureInfo.InvariantCulture, out var index)
        ? index
        : 0;

    public ScheduleTerms Terms =>
        new(Name, Author, Version, Index, DueAt?.ToUnixTimeMilliseconds());

    /// <summary>The message to publish. It has no due time, so it is not delayed again.</summary>
    public Payload Message => new(stored.Value, [.. MessageHeadersIn(stored.Headers)]);

    /// <summary>Returns the message's own headers among those of its schedule.</summary>
    public static IEnumerable<KeyValuePair<string, string>> MessageHeadersIn(
        IEnumerable<KeyValuePair<string, string>> headers) =>
        from header in headers
        where header.Key.StartsWith(MessagePrefix, StringComparison.Ordinal)
        where header.Key != MessagePrefix + Payload.DueHeader
        select KeyValuePair.Create(
            header.Key == KeyedIdHeader
                ? Payload.MessageIdHeader
                : header.Key[MessagePrefix.Length..],
            header.Value);

    /// <summary>Returns the write that schedules a message with an id and a due time.</summary>
    public static LatestWrite CreateWrite(Payload message, int index)
    {
        var headers = new Dictionary<string, string>
        {
            [IndexHeader] = index.ToString(CultureInfo.InvariantCulture),
        };
        var key = KeyOf(message);
        foreach (var (name, value) in message.Headers)
        {
            var storedName = name switch
            {
                Payload.DueHeader => name,
                Payload.MessageIdHeader when key is not null => KeyedIdHeader,
                _ => MessagePrefix + name,
            };

            // A message that release 0.3.0 has published can pass on the header of an id.
            if (name != Payload.DelayKeyHeader && MessagePrefix + name != KeyedIdHeader)
            {
                headers.TryAdd(storedName, value);
            }
        }

        return LatestWrite.Put(
            key ?? message.HeaderOf(Payload.MessageIdHeader)!,
            OutgoingMessage.Of(message.Data) with { Headers = headers });
    }

    /// <summary>Returns the message id in a write with a name.</summary>
    public static string? MessageIdIn(string? name, Payload write) =>
        write.HeaderOf(KeyedIdHeader) ?? name;

    public static string? KeyOf(Payload message) => message.HeaderOf(Payload.DelayKeyHeader);

    /// <summary>
    /// Returns the version of a schedule that replaces another. It also beats the deletion of that
    /// one, which a node may be publishing at this moment.
    /// </summary>
    public static long VersionAfter(long? replaced, long now) =>
        Math.Max(now, (replaced ?? -2) + 2);

    /// <summary>Keeps the version, so that a retry cannot undo a concurrent cancellation.</summary>
    /// <param name="shift">Milliseconds by which the due time and the expiry move.</param>
    public LatestWrite CreateRewrite(long shift = 0)
    {
        var headers = stored.Headers.ToDictionary();
        foreach (var name in new[] { Payload.DueHeader, MessagePrefix + MessageExpiry.Header })
        {
            if (shift != 0 && MessageExpiry.Parse(headers.GetValueOrDefault(name)) is { } time)
            {
                var moved = Math.Clamp(
                    time.ToUnixTimeMilliseconds() + shift, 0, ProtocolLimits.TimeMax);
                headers[name] = moved.ToString(CultureInfo.InvariantCulture);
            }
        }

        var value = OutgoingMessage.Of(stored.Value) with { Headers = headers };
        return LatestWrite.Put(Name, value) with { Version = Version };
    }

    /// <summary>
    /// With the current time as its version, the deletion would also remove a later schedule with
    /// this name that has not arrived yet.
    /// </summary>
    public LatestWrite CreateDeletion() =>
        LatestWrite.Delete(Name) with { Version = Version + 1 };

    public OutgoingMessage ToOutgoing() => OutgoingMessage.Of(stored.Value) with
    {
        MessageId = MessageId,
        Headers = Message.Headers.ToDictionary(),
    };
}
