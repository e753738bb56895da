using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Replication;

/// <summary>Searches and updates arrays that are ordered by log, with one item for a log.</summary>
internal static class LogLists
{
    /// <summary>Returns the item of a log, or an empty span.</summary>
    public static ReadOnlySpan<T> Find<T>(
        ImmutableArray<T> items, Func<T, LogId> logOf, LogId log) =>
        items.AsSpan()[RangeOf(items, logOf, log)];

    /// <summary>
    /// Replaces the items of some logs, which must be in order. Returns the same array if nothing
    /// changes, so that its readers can tell that by comparing references.
    /// </summary>
    public static ImmutableArray<T> Update<T>(
        ImmutableArray<T> items,
        Func<T, LogId> logOf,
        ImmutableArray<LogRecord> logs,
        Func<LogRecord, T[]> itemsOf)
    {
        ImmutableArray<T>.Builder? updated = null;
        var copiedTo = Index.Start;
        foreach (var log in logs)
        {
            var range = RangeOf(items, logOf, log.Log);
            var current = itemsOf(log);
            if (!items.AsSpan()[range].SequenceEqual(current))
            {
                updated ??= ImmutableArray.CreateBuilder<T>(items.Length + 1);
                updated.AddRange(items.AsSpan()[copiedTo..range.Start]);
                updated.AddRange(current);
                copiedTo = range.End;
            }
        }

        updated?.AddRange(items.AsSpan()[copiedTo..]);
        return updated?.DrainToImmutable() ?? items;
    }

    /// <summary>Returns where the item of a log is, or the empty range where it belongs.</summary>
    private static Range RangeOf<T>(ImmutableArray<T> items, Func<T, LogId> logOf, LogId log)
    {
        var (low, high) = (0, items.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = logOf(items[middle]).CompareTo(log);
            if (order == 0)
            {
                return middle..(middle + 1);
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle);
        }

        return low..low;
    }
}
