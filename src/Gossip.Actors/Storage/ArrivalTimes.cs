namespace Gossip.Actors.Storage;

/// <summary>Reads when single entries arrived, for the rare ones whose own time is wrong.</summary>
internal static class ArrivalTimes
{
    /// <summary>Returns null if the entry is deleted, or the store does not date entries.</summary>
    public static async Task<long?> FindAsync(
        IEntryStore store, TopicId topic, Dot slot, CancellationToken stop)
    {
        if (StoreFeatures.Of(store).EntryAges is not { } ages)
        {
            return null;
        }

        var query = new DateQuery(slot.Log, new(slot.Seq, slot.Seq), EntriesMax: 1);
        var pages = await ages.ReadDatesAsync(topic, [query], stop).ConfigureAwait(false);
        return pages is [[var dated]] ? dated.Arrived : null;
    }
}
