namespace Gossip.Actors.Node.Deletion;

/// <summary>Tells whether something on this node computes its state from a topic's old entries.
/// </summary>
internal sealed class ReplayCheck(
    NodeContext node, StoreAccess storage, DeliveryWatermarks watermarks, ReplayedLabels asked,
    IReadOnlyList<ITopicConsumer> consumers)
{
    /// <summary>
    /// Whether the application reads, or is about to read, the topic's history. In a shared store,
    /// the other applications count too.
    /// </summary>
    public bool IsReplayedHere(TopicName topic) =>
        asked.Contains(topic) || consumers.Any(consumer => consumer.Replays(topic));

    /// <summary>Whether the topic has entities or latest values, even if nothing runs them.
    /// </summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task<bool> HasStateAsync(TopicId topic, CancellationToken stop)
    {
        var store = storage.Store;
        var readers = await store.ReadersAsync(topic, stop).ConfigureAwait(false);
        return readers.Any(reader => RetentionHolds.IsHold(reader.Name))
            || await LatestHolds.ExistsAsync(topic, store, stop).ConfigureAwait(false)
            || await RemovalMarks.NamesClassAsync(topic, store, stop).ConfigureAwait(false)
            || EntityIndexFiles.Of(node.Options.DataDirectory, topic).Length > 0
            || await HasRecentEventsAsync(topic, stop).ConfigureAwait(false);
    }

    private async Task<bool> HasRecentEventsAsync(TopicId topic, CancellationToken stop)
    {
        try
        {
            return await EntityClasses.AreRecentAsync(storage, watermarks, topic, stop)
                .ConfigureAwait(false);
        }
        catch (GossipException)
        {
            // The store reports its own faults. In doubt, the entries are needed.
            return true;
        }
    }
}
