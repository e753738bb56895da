namespace Gossip.Actors.Protocol.Deletion;

/// <summary>A quota that retention cannot keep, because too many bytes have to stay.</summary>
/// <param name="Topic">The topic; null for the quota of the whole node.</param>
/// <param name="Bytes">The bytes that retention cannot delete.</param>
/// <param name="BytesMax">The quota.</param>
internal sealed record QuotaOverrun(TopicName? Topic, long Bytes, long BytesMax)
{
    /// <summary>The explanation for the log and for <c>gossip doctor</c>.</summary>
    public string Text => (Topic is { } topic
            ? $"Topic '{topic}' exceeds its quota of {BytesMax} bytes"
            : $"The node exceeds retention.bytes-max of {BytesMax} bytes")
        + $", because retention cannot delete {Bytes} bytes. It keeps the last entry of each log, "
        + "undelivered entries, this node's entries that no peer has confirmed, "
        + (Topic is null ? "protected topics, " : "")
        + "and entries that a consumer, an entity, a site or an archive needs. Raise the quota, "
        + "publish smaller messages, or run 'gossip topics purge'.";

    /// <summary>Returns null if the bytes fit, or if the quota is 0, which means none.</summary>
    public static QuotaOverrun? Of(TopicName? topic, long bytes, long bytesMax) =>
        bytesMax > 0 && bytes > bytesMax ? new(topic, bytes, bytesMax) : null;
}
