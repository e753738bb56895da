namespace Gossip.Actors.Protocol;

/// <summary>Computes the key that the copies of a retried publish share.</summary>
/// <remarks>
/// Applications store these keys, so the computation must never change. It uses nothing but the
/// message. The window of ids and the list of members differ between nodes and over time, and with
/// them one message would have several keys.
/// </remarks>
internal static class IdempotencyKeys
{
    /// <summary>Returns null for a message without a message id, which has no copies.</summary>
    public static string? SharedBy(TopicId topic, Payload payload)
    {
        if (payload.HeaderOf(Payload.MessageIdHeader) is null)
        {
            return null;
        }

        // The content includes the message id, which is a header.
        var content = PublishKeyMarks.ContentOf([payload]);
        var key = Hash.Of(
            "gossip/idempotency-key/1", [.. topic.Hash.ToArray(), .. content.ToArray()]);
        return $"{key.Prefix:x32}";
    }
}
