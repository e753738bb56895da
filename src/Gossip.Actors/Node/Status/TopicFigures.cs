using System.Collections.Concurrent;

namespace Gossip.Actors.Node.Status;

/// <summary>
/// Statistics and root of each topic. Whoever watches a node of many topics asks for them every
/// second, so they are read and hashed again only after a change.
/// </summary>
internal sealed class TopicFigures(Func<TopicId, CancellationToken, Task<StoreStatistics>> read)
{
    private readonly ConcurrentDictionary<
        TopicId, (StatusView.Delivery Shown, StoreStatistics Statistics)> _statistics = new();

    private readonly ConcurrentDictionary<TopicId, (DigestTable Rows, Hash Root)> _roots = new();

    /// <param name="topic">The topic.</param>
    /// <param name="shown">Its latest status, which follows every commit.</param>
    /// <param name="stop">Ends the read.</param>
    public async Task<StoreStatistics> StatisticsAsync(
        TopicId topic, StatusView.Delivery? shown, CancellationToken stop)
    {
        if (_statistics.TryGetValue(topic, out var known) && ReferenceEquals(known.Shown, shown))
        {
            return known.Statistics;
        }

        var statistics = await read(topic, stop).ConfigureAwait(false);
        if (shown is not null)
        {
            _statistics[topic] = (shown, statistics);
        }

        return statistics;
    }

    public Hash Root(TopicId topic, DigestTable rows)
    {
        if (!_roots.TryGetValue(topic, out var known) || !ReferenceEquals(known.Rows, rows))
        {
            _roots[topic] = known = (rows, LogDigest.Root(rows.Values));
        }

        return known.Root;
    }
}
