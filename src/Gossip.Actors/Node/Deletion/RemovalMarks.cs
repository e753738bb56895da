namespace Gossip.Actors.Node.Deletion;

/// <summary>
/// Remembers for which entity classes a node may lack events. Entries that it removed while a class
/// had no hold contained no events of that class, so the class can still start later.
/// </summary>
internal static class RemovalMarks
{
    /// <summary>Entries are missing that may have had events of any class.</summary>
    public const string AnyClass = TopicMarks.RemovedEvents + "*";

    /// <summary>The mark for entries that were removed although this hold existed.</summary>
    public static string Of(string hold)
    {
        Invariant.Holds(RetentionHolds.IsHold(hold), "only an entity class has a mark of removal");
        return TopicMarks.RemovedEvents + hold[RetentionHolds.Prefix.Length..];
    }

    /// <summary>Whether events of some named class may have been removed.</summary>
    public static async Task<bool> NamesClassAsync(
        TopicId topic, IEntryStore store, CancellationToken stop) =>
        (await new TopicMarks(store, topic).ListAsync(TopicMarks.RemovedEvents, stop)
            .ConfigureAwait(false)).Exists(mark => mark.Name != AnyClass);

    /// <summary>Whether no entry that this node lacks had an event of a class.</summary>
    public static async Task<bool> LacksNoEventsAsync(
        TopicId topic, string type, IEntryStore store, CancellationToken stop)
    {
        var names = (await store.ReadersAsync(topic, stop).ConfigureAwait(false))
            .Select(reader => reader.Name).ToHashSet();
        return names.Contains(TopicMarks.SearchedEntities) && !names.Contains(AnyClass)
            && !names.Contains(TopicMarks.RemovedEvents + type);
    }
}
