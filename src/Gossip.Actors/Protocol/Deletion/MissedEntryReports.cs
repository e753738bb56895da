namespace Gossip.Actors.Protocol.Deletion;

/// <summary>
/// Decides whether the readers of a durable topic are told of entries that its peers had deleted
/// before this node got them. A node that has just joined has asked only for what is left.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="hadDelivered">Whether the topic had delivered anything before this start.</param>
internal sealed class MissedEntryReports(TopicState topic, bool hadDelivered)
{
    private TimeSpan _startedAt;

    /// <summary>Whether an earlier run has joined the topic, and so may have had readers.</summary>
    public bool WasJoinedEarlier { get; set; }

    public void Start(ClockReading now) => _startedAt = now.Elapsed;

    /// <summary>Removes the report from the next commit, unless readers are to get it.</summary>
    public void Review(ClockReading now)
    {
        if (topic.Next.Missed > 0 && (topic.Name.IsInMemory || !topic.Facts.AcceptsGaps
            || (topic.Facts.IsFirstCopy && HasJustJoined(now))))
        {
            topic.Next.Missed = 0;
        }
    }

    /// <summary>
    /// A first catch-up can be interrupted for so long that entries from after the join expire.
    /// </summary>
    private bool HasJustJoined(ClockReading now)
    {
        var keep = topic.AppliedLimits?.Effective.Keep ?? TimeSpan.Zero;
        return !hadDelivered && !WasJoinedEarlier
            && (keep == TimeSpan.Zero || now.Elapsed - _startedAt < keep);
    }
}
