namespace Gossip.FusionCache;

/// <summary>
/// Tells a new cache what has changed lately, and how many notifications came before. All times
/// are ticks before the welcome was written, so the clocks of the two instances need not agree.
/// </summary>
/// <param name="To">The sender id of the new cache.</param>
/// <param name="Covers">For how long the lists of recent changes are complete.</param>
/// <param name="Senders">The author, and all senders that it knows.</param>
internal sealed record Welcome(string To, long Covers, IReadOnlyList<SenderSummary> Senders);

/// <summary>What the author of a welcome knows of one sender.</summary>
/// <param name="Id">See <see cref="NotificationBatch.Sender"/>.</param>
/// <param name="Node">The DID of the sender's node.</param>
/// <param name="Run">See <see cref="NotificationBatch.Run"/>.</param>
/// <param name="Count">How many notifications the sender has had.</param>
/// <param name="IsLeaving">See <see cref="NotificationBatch.IsLeaving"/>.</param>
/// <param name="Silence">For how long the sender has not been heard.</param>
/// <param name="Recent">Its latest changes, in their order.</param>
internal sealed record SenderSummary(
    string Id, string Node, long Run, long Count, bool IsLeaving, long Silence,
    IReadOnlyList<RecentChange> Recent)
{
    public NotificationBatch ToHeartbeat(string channel) =>
        new(channel, Id, Count, IsLeaving, []) { Run = Run };
}

/// <summary>A change in a welcome.</summary>
/// <param name="Age">The change was made at least this long ago.</param>
/// <param name="Change">The notification as it was sent.</param>
internal sealed record RecentChange(long Age, Notification Change);
