using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Storage;

/// <summary>
/// Reads the tables of other seats without taking them, whether their instances run or not. It has
/// a connection of its own, so that no renewal waits for it. Every method throws a
/// <see cref="StoreException"/> if the database cannot be used, or if a seat's tables are missing
/// or locked. Thread-safe.
/// </summary>
internal interface ISeatReader
{
    /// <summary>Compares some seats with the own one, at one moment after this call.</summary>
    Task<SeatComparison> CompareAsync(
        Seat own, IReadOnlyList<long> seats, IReadOnlyCollection<TopicId> topics,
        CancellationToken stop);

    /// <summary>Runs queries of the SQL store on a seat's tables, in one read-only snapshot.
    /// </summary>
    Task<T> ReadAsync<T>(long seat, Func<SqlSession, T> read, CancellationToken stop);
}

/// <param name="Readable">
/// The ids of the seats that <see cref="SeatList.FindReadable"/> lists at this moment, in order.
/// </param>
/// <param name="Leads">
/// The logs in which a compared seat has entries that the own one has neither delivered nor
/// deleted, or a lower closure. A topic that a seat has left has none.
/// </param>
/// <param name="Positions">The last position that the own seat has stored in each topic.</param>
internal sealed record SeatComparison(
    ImmutableArray<long> Readable, ImmutableArray<SeatLead> Leads,
    ImmutableDictionary<TopicId, long> Positions);
