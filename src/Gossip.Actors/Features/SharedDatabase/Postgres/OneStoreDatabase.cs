using System.Collections.Concurrent;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Postgres;

/// <summary>The shared tables as one seat uses them. It fences every write.</summary>
/// <param name="shared">The database.</param>
/// <param name="seat">The seat, as it was taken.</param>
/// <param name="list">The object id of the list of seats.</param>
internal sealed class OneStoreDatabase(SeatedDatabase shared, Seat seat, long list)
    : SeatedDatabase(shared)
{
    /// <summary>A store has about 200 statements. More would mean that some contain values.
    /// </summary>
    private const int StatementsMax = 1024;

    private readonly ConcurrentDictionary<string, string> _translated = new(StringComparer.Ordinal);

    /// <summary>With the writer, the list and the two of a link, that makes seven connections.
    /// </summary>
    public override int ReadersMax => 3;

    /// <exception cref="StoreException">Says what is wrong and what to do.</exception>
    public SharedStore Open(SharedSeat own, TimeProvider time)
    {
        var session = new PostgresSharedSession(this, own);
        try
        {
            var version = session.Scalar("SHOW server_version");
            return SharedStore.Open(
                this, session, $"seat {seat.Id} in {Name}, PostgreSQL {version}", time);
        }
        catch (Exception e)
        {
            session.Dispose();
            throw Map(e);
        }
    }

    public override string Translate(string sql)
    {
        if (!_translated.TryGetValue(sql, out var translated))
        {
            translated = SeatRows.Apply(sql, seat.Id);
            if (_translated.Count < StatementsMax)
            {
                _translated[sql] = translated;
            }
        }

        return translated;
    }

    public override string? CreateWriteCheck(PostgresConnection connection) =>
        SeatSchema.CreateCheck(connection, seat, list);
}
