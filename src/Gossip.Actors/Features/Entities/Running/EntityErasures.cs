namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Brings a topic's erasures to an index of entities. They have no place in the order of delivery:
/// one may be permitted long after its carrier was read, or come from a peer without a carrier.
/// </summary>
internal static class EntityErasures
{
    /// <summary>
    /// Passes erasures to an index, which ignores those that it has seen. The action runs in the
    /// caller's context, because an index belongs to one actor.
    /// </summary>
    /// <param name="store">Holds the tombstones.</param>
    /// <param name="topic">The topic of the entities.</param>
    /// <param name="delivery">Says where logs end; null before the topic has started.</param>
    /// <param name="changed">Where to look; null for everywhere, as after a start.</param>
    /// <param name="erase">Takes one erasure.</param>
    /// <param name="stop">Cancels the reads.</param>
    public static async Task ApplyAsync(
        IEntryStore store,
        TopicId topic,
        StatusView.Delivery? delivery,
        IEnumerable<(LogId Log, SeqRange Slots)>? changed,
        Action<Erasure> erase,
        CancellationToken stop)
    {
        changed ??= (await store.ErasedLogsAsync(topic, stop).ConfigureAwait(true))
            .Select(log => (log, new SeqRange(1, Dot.SeqMax)));
        foreach (var (log, slots) in changed)
        {
            // Only some nodes know of an erasure past the end, and it would change their order.
            var end = delivery?.EndOf(log) ?? long.MaxValue;
            await foreach (var erasure in ErasureReader
                .ReadAllAsync(store, topic, log, slots, stop).ConfigureAwait(true))
            {
                if (erasure.Dot.Seq < end)
                {
                    erase(erasure);
                }
            }
        }
    }
}
