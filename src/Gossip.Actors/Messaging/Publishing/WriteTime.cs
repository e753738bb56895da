namespace Gossip.Actors.Messaging.Publishing;

/// <summary>The time from which the deadlines of new messages are counted.</summary>
/// <param name="Now">The time that the node trusts.</param>
/// <param name="Lead">
/// By how much it may really be later. An expiry includes that, because it cannot be corrected
/// afterwards. A due time does not, because the node corrects it when it learns the time.
/// </param>
internal readonly record struct WriteTime(DateTimeOffset Now, TimeSpan Lead)
{
    public static WriteTime Read(NodeClock clock) =>
        new(clock.Time.GetUtcNow(), TimeSpan.FromMilliseconds(clock.Judge().Lead));
}
