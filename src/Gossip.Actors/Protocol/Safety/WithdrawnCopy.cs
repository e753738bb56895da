using System.Text;

namespace Gossip.Actors.Protocol.Safety;

/// <summary>
/// A withdrawn message that is published again. It has the data and all headers of the original,
/// and is the same whichever node publishes it, so that readers get only one of several copies.
/// </summary>
internal static class WithdrawnCopy
{
    private const string IdPrefix = MessageReference.CopyIdPrefix;

    private static readonly byte[] HeaderName = Encoding.UTF8.GetBytes(Payload.OriginalHeader);

    /// <summary>Returns the copy of a message. A copy that was withdrawn stays as it is.</summary>
    public static Payload Of(Payload message, MessageReference id, TopicId topic)
    {
        var original = OriginalIdOf(message, topic);
        var copy = original is not null ? message : message with
        {
            Headers = message.Headers.RemoveAll(header => header.Key == Payload.OriginalHeader)
                .Add(new(Payload.OriginalHeader, $"{id}/{CheckOf(message, topic)}")),
        };
        return message.HeaderOf(Payload.MessageIdHeader) is null
            ? copy.WithMessageId(FindMessageId(message, original ?? id))
            : copy;
    }

    /// <summary>False if an entry certainly has no copy. It does not decode the entry.</summary>
    public static bool MayBeIn(Entry entry) => entry.PayloadList.Span.IndexOf(HeaderName) >= 0;

    /// <summary>A copy is late, because it follows what depended on its original.</summary>
    public static bool IsCopy(Payload message, TopicId topic) =>
        OriginalIdOf(message, topic) is not null;

    /// <summary>Whether a message is a copy whose original had a message id.</summary>
    public static bool IsCopyWithCallersId(Payload message, TopicId topic) =>
        IsCopy(message, topic) && message.HeaderOf(Payload.MessageIdHeader) is { } id
        && !id.StartsWith(IdPrefix, StringComparison.Ordinal);

    /// <summary>Returns the id of the message that was withdrawn; null if this is no copy.
    /// </summary>
    public static MessageReference? OriginalIdOf(Payload message, TopicId topic) =>
        message.HeaderOf(Payload.OriginalHeader)?.Split('/') is [var id, var check]
        && check == CheckOf(message, topic)
            ? MessageReference.Parse(id)
            : null;

    /// <summary>Returns a copy as its original was published.</summary>
    public static Payload OriginalOf(Payload copy, MessageReference id)
    {
        var givenId = $"{IdPrefix}{id}/";
        return copy with
        {
            Headers = copy.Headers.RemoveAll(header => header.Key == Payload.OriginalHeader
                || (header.Key == Payload.MessageIdHeader
                    && header.Value.StartsWith(givenId, StringComparison.Ordinal))),
        };
    }

    /// <summary>
    /// Finds an id that puts the copy into the bucket of its original. The worker of a consumer
    /// group that has handled the original then also gets the copy, and can skip it.
    /// </summary>
    private static string FindMessageId(Payload message, MessageReference id)
    {
        var bucket = Buckets.Of(id.Entry, id.Index, message);
        return Enumerable.Range(0, int.MaxValue).Select(number => $"{IdPrefix}{id}/{number}")
            .First(text => Buckets.Of(id.Entry, id.Index, message.WithMessageId(text)) == bucket);
    }

    /// <summary>
    /// Ties the header to the topic and the data. A handler may pass its headers on to a message of
    /// its own, which must not count as a copy.
    /// </summary>
    private static string CheckOf(Payload message, TopicId topic)
    {
        var hash = Hash.Of("gossip/withdrawn/1", [.. topic.Hash.ToArray(), .. message.Data.Span]);
        return $"{hash.A:x16}";
    }
}
