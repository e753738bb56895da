namespace Gossip.Actors.Protocol.Deletion;

/// <summary>Selects the oldest entries of some topics until the rest fit into a quota.</summary>
internal static class QuotaSelection
{
    /// <summary>The logs that are read together, because they are likely to be next.</summary>
    private const int LogsPerRead = 16;

    /// <summary>
    /// Returns the number of entries that it selected. It stops early if a topic needs a page or
    /// has no room left in this sweep, and continues there when it is called again.
    /// </summary>
    public static long Select(TopicRetention topic, RetentionLimit limit) => Select(
        [topic], limit.Bounds.Bytes, limit.Cause, _ => topic.Grace, _ => topic.CountedBytes);

    /// <summary>
    /// Applies the quota of the node. A topic can exceed a quota of its own for a while, and must
    /// not push out other topics then. So it counts only up to that quota, and what the node has
    /// too much beyond that is taken from such topics alone.
    /// </summary>
    public static long SelectShared(IReadOnlyCollection<TopicRetention> topics, long quota)
    {
        const DeletionCause Cause = DeletionCause.Quota;
        var entries = Select(topics, quota, Cause, t => t.NodeGrace, t => t.BytesWithinQuota);
        var flooded = topics.Where(topic => topic.BytesWithinQuota < topic.CountedBytes).ToArray();
        if (quota == 0 || flooded.Length == 0 || topics.Any(t => t.NeedsPages || t.HasMore))
        {
            return entries;
        }

        var left = quota - topics.Except(flooded).Sum(topic => topic.CountedBytes);
        var allowed = flooded.Sum(topic => topic.BytesWithinQuota);
        return entries + Select(
            flooded, Math.Max(left, allowed), Cause, t => t.NodeGrace, t => t.CountedBytes);
    }

    private static long Select(
        IReadOnlyCollection<TopicRetention> topics, long quota, DeletionCause cause,
        Func<TopicRetention, TimeSpan> graceOf, Func<TopicRetention, long> bytesOf)
    {
        var excess = quota > 0 ? ExcessOf(topics, quota, bytesOf) : 0;
        if (excess <= 0)
        {
            return 0;
        }

        var oldest = new PriorityQueue<
            (TopicRetention Topic, LogRetention Log), (long, LogId, TopicId)>(
            from topic in topics
            from log in topic.DeletableLogs
            select ((topic, log), OrderOf(topic, log)));
        var entries = 0L;
        var postponed = 0L;
        while (excess > postponed && oldest.TryDequeue(out var next, out _))
        {
            var (topic, log) = next;
            if (log.NextAge.ForGrace <= graceOf(topic).TotalMilliseconds)
            {
                // A new node can receive old entries last. Newer ones must not go in their place.
                postponed += log.Bytes;
            }
            else if (topic.IsNextHeld(log, cause))
            {
                continue;
            }
            else if (topic.TrySelect(log) is { } portion)
            {
                entries += portion.Entries;
                excess = log.HasMore ? excess - portion.Bytes : ExcessOf(topics, quota, bytesOf);
                if (log.HasMore)
                {
                    oldest.Enqueue(next, OrderOf(topic, log));
                }
            }
            else
            {
                for (var i = 1; i < LogsPerRead && topic.NeedsPages && oldest.Count > 0; i++)
                {
                    var later = oldest.Dequeue();
                    later.Topic.RequestPage(later.Log);
                }

                break;
            }
        }

        return entries;
    }

    private static (long, LogId, TopicId) OrderOf(TopicRetention topic, LogRetention log) =>
        (log.NextAge.Order, log.Log, topic.Topic.Id);

    /// <summary>
    /// The last entries of logs count for at most half of the quota. After many restarts they would
    /// otherwise leave no room for new messages.
    /// </summary>
    private static long ExcessOf(
        IReadOnlyCollection<TopicRetention> topics, long quota,
        Func<TopicRetention, long> bytesOf) =>
        topics.Sum(bytesOf)
        + Math.Min(topics.Sum(topic => topic.LastEntryBytes), quota / 2)
        - quota;
}
