using System.Globalization;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Delayed;

/// <summary>A delayed message, as it is stored under its id in a latest-value topic.</summary>
internal sealed class Schedule(LatestValue<ReadOnlyMemory<byte>> stored)
{
    /// <summary>Keeps the message's own expiry, key and id from acting on its schedule.</summary>
    private const string MessagePrefix = "message:";

    private const string IndexHeader = "gossip-index";

    public string MessageId => stored.Key;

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
        new(MessageId, Author, Version, Index, DueAt?.ToUnixTimeMilliseconds());

    /// <summary>The message to publish. It has no due time, so it is not delayed again.</summary>
    public Payload Message => new(stored.Value,
    [
        .. from header in stored.Headers
           where header.Key.StartsWith(MessagePrefix, StringComparison.Ordinal)
           where header.Key != MessagePrefix + Payload.DueHeader
           select KeyValuePair.Create(header.Key[MessagePrefix.Length..], header.Value),
    ]);

    /// <summary>Returns the write that schedules a message with an id and a due time.</summary>
    public static LatestWrite CreateWrite(Payload message, int index)
    {
        var headers = new Dictionary<string, string>
        {
            [IndexHeader] = index.ToString(CultureInfo.InvariantCulture),
        };
        foreach (var (name, value) in message.Headers)
        {
            headers.TryAdd(name == Payload.DueHeader ? name : MessagePrefix + name, value);
        }

        return LatestWrite.Put(
            message.HeaderOf(Payload.MessageIdHeader)!,
            OutgoingMessage.Of(message.Data) with { Headers = headers });
    }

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
        return LatestWrite.Put(MessageId, value) with { Version = Version };
    }

    /// <summary>
    /// With the current time as its version, the deletion would also remove a later schedule with
    /// this id that has not arrived yet.
    /// </summary>
    public LatestWrite CreateDeletion() =>
        LatestWrite.Delete(MessageId) with { Version = Version + 1 };

    public OutgoingMessage ToOutgoing() => OutgoingMessage.Of(stored.Value) with
    {
        MessageId = MessageId,
        Headers = Message.Headers.ToDictionary(),
    };
}
