namespace Gossip.Actors.Messaging.Reading;

/// <summary>
/// Finds out whether messages that were found by their ids are delivered. The index has no position
/// for an entry that arrived before its predecessors.
/// </summary>
internal static class MessagePositions
{
    /// <summary>Sets the position of each such message, or marks it as undelivered.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static async Task AddAsync(
        IEntryStore store, IdentifiedMessage[][] found, CancellationToken stop)
    {
        StoredEntry? last = null;
        foreach (var messages in found)
        {
            for (var i = 0; i < messages.Length; i++)
            {
                if (messages[i].Receipt is { Position: 0, Entry: var id } receipt)
                {
                    last = last?.Id == id
                        ? last
                        : await LocateAsync(store, id, stop).ConfigureAwait(false);
                    messages[i] = messages[i] with
                    {
                        Receipt = receipt with { Position = last?.Position ?? 0 },
                        IsUndelivered = last is { Position: 0 },
                    };
                }
            }
        }
    }

    /// <summary>Returns null if the store does not have the entry.</summary>
    public static async Task<StoredEntry?> LocateAsync(
        IEntryStore store, EntryId entry, CancellationToken stop) =>
        (await store.LocateAsync(entry, entry, 1, stop).ConfigureAwait(false)).FirstOrDefault();
}
