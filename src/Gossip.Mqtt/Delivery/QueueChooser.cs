using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>
/// Decides which offline queue a session can use on this node. Most queues have the same end, so it
/// remembers its answers. Retention makes these outdated, so use an instance for one task only.
/// </summary>
internal sealed class QueueChooser(MessageStore messages)
{
    private readonly Dictionary<string, TopicPlace> _places = [];
    private readonly Dictionary<string, long> _deleted = [];

    public async ValueTask<TopicPlace> FindPlaceAsync(
        SessionRecord record, string cursor, CancellationToken stop) =>
        _places.GetValueOrDefault(cursor) ?? (_places[cursor] = await messages
            .FindPlaceAsync(record with { Cursor = cursor }, stop).ConfigureAwait(false));

    /// <summary>Counts the entries after the end of a queue that retention has deleted.</summary>
    public async ValueTask<long> CountDeletedAsync(
        SessionRecord record, OfflineQueue queue, CancellationToken stop)
    {
        var end = await FindPlaceAsync(record, queue.End, stop).ConfigureAwait(false);
        if (!_deleted.TryGetValue(queue.End, out var count) && end.Stored is { } stored)
        {
            count = await stored.CountMissedEntriesAsync(stop).ConfigureAwait(false);
            _deleted[queue.End] = count;
        }

        return count;
    }

    /// <summary>
    /// Returns what a session still lacks of a queue. It returns null if the session has other
    /// filters, or if its cursor does not lie within the queue.
    /// </summary>
    public async ValueTask<OfflineQueue?> FitAsync(
        SessionRecord record, OfflineQueue? queue, CancellationToken stop)
    {
        if (queue?.HasFiltersOf(record) != true)
        {
            return null;
        }

        if (record.Cursor == queue.Start)
        {
            return queue;
        }

        var own = await FindPlaceAsync(record, record.Cursor, stop).ConfigureAwait(false);
        var end = await FindPlaceAsync(record, queue.End, stop).ConfigureAwait(false);
        if (own.Stored is not { } seen || end.Stored is null
            || SharedReading.Includes(seen, end.Stored))
        {
            return null;
        }

        // The cursor of a copy need not include a start that comes from another node's order.
        var start = await FindPlaceAsync(record, queue.Start, stop).ConfigureAwait(false);
        var isWithin = (start.Stored is not null && SharedReading.Includes(seen, start.Stored))
            || queue.HasMessageWith(record.Cursor);
        var rest = isWithin ? queue.After(record.Cursor, seen) : null;

        // The end can cover messages that this node lacks, and still lie behind the session.
        return rest is { Messages.IsEmpty: true } && own.IsAfter(end) ? null : rest;
    }

    /// <summary>
    /// Returns the first of a session's queues that lacks nothing on this node. If all may lack
    /// messages, it returns the one that lacks the fewest entries, and then the longest.
    /// </summary>
    /// <param name="record">The session.</param>
    /// <param name="queues">Queues that fit it, or nulls. An empty one is the last choice.</param>
    /// <param name="stop">Cancels the search.</param>
    public async Task<(OfflineQueue Queue, long Missed)> ChooseAsync(
        SessionRecord record, OfflineQueue?[] queues, CancellationToken stop)
    {
        List<(OfflineQueue Queue, long Missed)> lacking = [];
        foreach (var queue in queues.OfType<OfflineQueue>().Append(OfflineQueue.EmptyFor(record)))
        {
            var deleted = await CountDeletedAsync(record, queue, stop).ConfigureAwait(false);
            if (queue.Missed + deleted == 0)
            {
                return (queue, 0);
            }

            lacking.Add((queue, queue.Missed + deleted));
        }

        // The last one is the empty queue, which would discard the copies of the others.
        return lacking.SkipLast(1).DefaultIfEmpty(lacking[^1])
            .MinBy(choice => (choice.Missed, -choice.Queue.Messages.Count));
    }
}
