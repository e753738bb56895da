namespace Gossip.Actors.Messaging.Reading.Cursors;

/// <summary>
/// Identifies the last entry that a reader has passed in one store. A store that was rolled back
/// without noticing it gives the same position to another entry.
/// </summary>
/// <param name="Position">The position of the entry.</param>
/// <param name="Check">See <see cref="LogAnchor.Check"/>.</param>
internal readonly record struct PlaceAnchor(long Position, uint Check)
{
    /// <summary>Returns null if the entry at the position was deleted or withdrawn.</summary>
    /// <exception cref="GossipException">store-…, stopped.</exception>
    public static async Task<PlaceAnchor?> ReadAsync(
        TopicReader reader, long position, CancellationToken stop) =>
        await reader.FindAsync(position, stop).ConfigureAwait(false) is { } entry
            ? new(position, LogAnchor.CheckOf(entry.Id))
            : null;
}
