using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>Finds in another seat where the history begins that is within a node's limits.
/// </summary>
internal sealed class SeatHistory(ISeatReader reader, long seat) : IEntryDates
{
    /// <summary>Returns the first slots of the logs whose beginnings are not wanted.</summary>
    /// <exception cref="StoreException">The seat cannot be read.</exception>
    public async Task<ImmutableArray<Dot>> FindStartsAsync(
        TopicId topic, KeepBounds bounds, CancellationToken stop)
    {
        var ageOf =
            await reader.ReadAsync(seat, SeatQueries.ReadAgeRule, stop).ConfigureAwait(false);
        return ageOf is null ? [] : await new HistoryStartReader(this, topic, ageOf)
            .ReadAsync(bounds, stop).ConfigureAwait(false);
    }

    public Task<Signal.StorageMeasured> MeasureAsync(
        Effect.MeasureStorage asked, CancellationToken stop) =>
        reader.ReadAsync(seat, tables => SqlEntryAges.Measure(tables, asked), stop);

    public Task<ImmutableArray<ImmutableArray<DatedEntry>>> ReadDatesAsync(
        TopicId topic, ImmutableArray<DateQuery> queries, CancellationToken stop) =>
        reader.ReadAsync(seat, tables => SqlEntryAges.Read(tables, topic, queries), stop);
}
