namespace Gossip.Actors.Messaging.Publishing;

/// <summary>
/// The role of the feature that takes delayed messages out of the <see cref="OutgoingPipeline"/>.
/// </summary>
internal interface IScheduleStore
{
    /// <summary>
    /// Stores durable schedules for messages whose ids are locked, and sets their receipts.
    /// </summary>
    /// <exception cref="GossipException">
    /// message-id-conflict, write-refused, policy-missing, latest-full, store-…, stopped.
    /// </exception>
    Task StoreAsync(TopicRef topic, OutgoingPayload[] messages);
}
