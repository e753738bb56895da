using System.Text;

namespace Gossip.Actors.Protocol.Logs.Entries;

/// <summary>Computes the key that the copies of a retried publish share.</summary>
/// <remarks>
/// Applications store these keys, so the computation must never change. It uses nothing but the
/// message. The window of ids and the list of members differ between nodes and over time, and with
/// them one message would have several keys.
/// </remarks>
internal static class IdempotencyKeys
{
    /// <summary>
    /// Returns null for a message without a message id, which has no copies. The message of a dead
    /// letter that was published again, and the copy of a withdrawn message, have the key of their
    /// original.
    /// </summary>
    public static string? SharedBy(TopicId topic, Payload payload) =>
        OccurrenceId.Of(RepublishedMessage.OriginalOf(payload, topic)) is { } id
            ? KeyOf("gossip/occurrence-key/1", topic, Encoding.UTF8.GetBytes(id))
            : OfContent(topic, payload);

    /// <summary>
    /// Returns the key that release 0.6.0 gives to an occurrence of a recurring message, and null
    /// for any other message.
    /// </summary>
    public static string? OfOccurrenceContent(TopicId topic, Payload payload) =>
        OccurrenceId.Of(RepublishedMessage.OriginalOf(payload, topic)) is null
            ? null
            : OfContent(topic, payload);

    private static string? OfContent(TopicId topic, Payload payload)
    {
        if (WithdrawnCopy.OriginalIdOf(payload, topic) is { } id)
        {
            return OfContent(topic, WithdrawnCopy.OriginalOf(payload, id)) ?? id.ToString();
        }

        if (payload.HeaderOf(Payload.MessageIdHeader) is null)
        {
            return RepublishedMessage.FirstIdOf(payload, topic);
        }

        // The content includes the message id, which is a header.
        var content = PublishKeyMarks.ContentOf([RepublishedMessage.OriginalOf(payload, topic)]);
        return KeyOf("gossip/idempotency-key/1", topic, content.ToArray());
    }

    private static string KeyOf(string purpose, TopicId topic, byte[] source) =>
        $"{Hash.Of(purpose, [.. topic.Hash.ToArray(), .. source]).Prefix:x32}";
}
