using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.Metrics;

/// <summary>
/// Bounds the series of metrics whose labels users choose, and reports how many it omits.
/// </summary>
internal sealed partial class SeriesLimit(int max, ILogger logger)
{
    private readonly ConcurrentDictionary<string, long> _omitted = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    /// <summary>The number of items of each kind that the last collection omitted.</summary>
    public IEnumerable<Measurement<long>> Omitted => _omitted.Select(kind =>
        new Measurement<long>(kind.Value, new KeyValuePair<string, object?>("kind", kind.Key)));

    /// <summary>Returns all items if they fit, and otherwise those of the highest rank.</summary>
    public T[] Keep<T, TRank>(string kind, IEnumerable<T> items, Func<T, TRank> rank)
    {
        T[] all = [.. items];
        _omitted[kind] = Math.Max(0, all.Length - max);
        if (all.Length <= max)
        {
            return all;
        }

        if (_warned.TryAdd(kind, true))
        {
            Exceeded(logger, max, all.Length, kind);
        }

        return [.. all.OrderByDescending(rank).Take(max)];
    }

    [LoggerMessage(520, LogLevel.Warning,
        "The metrics show only {Max} of the {Count} {Kind}s of this node. Raise "
        + "sizes.metric-series-max to show all. The metric gossip_series_omitted counts the rest.")]
    private static partial void Exceeded(ILogger logger, int max, int count, string kind);
}
