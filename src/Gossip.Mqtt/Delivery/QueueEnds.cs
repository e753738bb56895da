using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Finds where offline queues end on this node. Most have the same end, so it remembers its
/// answers. Retention makes these outdated, so use an instance for one task only.
/// </summary>
internal sealed class QueueEnds(MessageStore messages)
{
    private readonly Dictionary<string, (Bookmark, long)> _known = [];

    /// <summary>Also counts the entries after that place that retention has deleted.</summary>
    public async ValueTask<(Bookmark Place, long Deleted)> FindAsync(
        SessionRecord record, OfflineQueue queue, CancellationToken stop)
    {
        if (_known.TryGetValue(queue.End, out var known))
        {
            return known;
        }

        var place = await messages.FindPlaceAsync(record with { Cursor = queue.End }, stop)
            .ConfigureAwait(false);
        var deleted = place.Stored is { } stored
            ? await stored.CountMissedEntriesAsync(stop).ConfigureAwait(false)
            : 0;
        return _known[queue.End] = (place, deleted);
    }

    /// <summary>
    /// Returns the first of a session's queues that lacks nothing on this node. If all may lack
    /// messages, it returns the first.
    /// </summary>
    /// <param name="record">The session.</param>
    /// <param name="queues">Its queues, or nulls. An empty queue is the last choice.</param>
    /// <param name="stop">Cancels the search.</param>
    public async Task<(OfflineQueue Queue, Bookmark End, long Missed)> ChooseAsync(
        SessionRecord record, OfflineQueue?[] queues, CancellationToken stop)
    {
        (OfflineQueue, Bookmark, long)? first = null;
        foreach (var queue in queues.OfType<OfflineQueue>().Append(OfflineQueue.EmptyFor(record)))
        {
            var (end, deleted) = await FindAsync(record, queue, stop).ConfigureAwait(false);
            if (queue.Missed + deleted == 0)
            {
                return (queue, end, 0);
            }

            first ??= (queue, end, queue.Missed + deleted);
        }

        return first!.Value;
    }
}
