using System.Collections.Immutable;

namespace Gossip.Actors.Storage;

/// <summary>
/// A store that knows the age of each entry, and whose floors may lie at any slot. From any other
/// store, retention deletes whole segments by the time of their arrival.
/// </summary>
internal interface IEntryAgeStore : IEntryDates
{
    /// <inheritdoc cref="IEntryStore.FollowClockAsync"/>
    Task<TimeSpan> FollowClockAsync(Effect.FollowClock reading, CancellationToken stop);

    /// <summary>Reads what <see cref="WriteOutagesAsync"/> wrote; null if it never did.</summary>
    Task<string?> ReadOutagesAsync(CancellationToken stop);

    /// <summary>Stores the periods in which the node was cut off from all members.</summary>
    Task WriteOutagesAsync(string outages, CancellationToken stop);
}

/// <summary>Tells how old the stored entries are.</summary>
internal interface IEntryDates
{
    /// <summary>Reads a topic's segments, and the part of each log that may be deleted.</summary>
    Task<Signal.StorageMeasured> MeasureAsync(Effect.MeasureStorage asked, CancellationToken stop);

    /// <summary>Returns a page for each query, in the order of the slots.</summary>
    Task<ImmutableArray<ImmutableArray<DatedEntry>>> ReadDatesAsync(
        TopicId topic, ImmutableArray<DateQuery> queries, CancellationToken stop);
}
