using System.Collections.Immutable;

namespace Gossip.Actors.Storage.Shared;

/// <summary>What retention needs of a shared store: the ages of entries, and the seats' terms.
/// </summary>
internal partial class SharedStore : IEntryAgeStore
{
    public required StoreClock Clock { get; init; }

    /// <inheritdoc cref="StoreClock.Check"/>
    public Task CheckClockAsync(CancellationToken stop) =>
        Writer.DoAsync((_, _) => Clock.Check(), stop);

    /// <inheritdoc cref="SqlSeatTerms.Read"/>
    public Task<ILookup<TopicId, SeatTermsRow>> ReadTermsAsync(
        TopicId? topic, CancellationToken stop) =>
        AskAsync(session => SqlSeatTerms.Read(session, topic), stop);

    Task<TimeSpan> IEntryAgeStore.FollowClockAsync(
        Effect.FollowClock reading, CancellationToken stop) =>
        Writer.WithAsync((_, _) => Clock.FollowNode(reading.UnixMilliseconds), stop);

    async Task<Signal.StorageMeasured> IEntryDates.MeasureAsync(
        Effect.MeasureStorage asked, CancellationToken stop)
    {
        var measured = await Reads
            .ReadBesideTailAsync(session => SqlEntryAges.Measure(session, asked), stop)
            .ConfigureAwait(false);
        return measured with
        {
            Ranges = measured.Ranges!.ToImmutableDictionary(
                log => log.Key, log => log.Value with { First = Clock.Convert(log.Value.First) }),
        };
    }

    async Task<ImmutableArray<ImmutableArray<DatedEntry>>> IEntryDates.ReadDatesAsync(
        TopicId topic, ImmutableArray<DateQuery> queries, CancellationToken stop)
    {
        var pages = await Reads
            .ReadBesideTailAsync(session => SqlEntryAges.Read(session, topic, queries), stop)
            .ConfigureAwait(false);
        return [.. pages.Select(page => ImmutableArray.CreateRange(page, Clock.Convert))];
    }
}
