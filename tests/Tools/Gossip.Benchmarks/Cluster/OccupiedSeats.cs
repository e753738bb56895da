using Gossip.Tests.Storage;

namespace Gossip.Benchmarks.Cluster;

/// <summary>
/// An instance that stops waits only briefly for the release of its seat, so a slow database can
/// show the seat as occupied for longer.
/// </summary>
internal static class OccupiedSeats
{
    public const string Condition =
        "holder = occupant AND NOT is_released AND renewed_at > now() - interval '30 s'";

    public static Task WaitUntilAtMostAsync(string database, int count)
    {
        var query = $"SELECT count(*) <= {count} FROM gossip_seats.seats WHERE {Condition}";
        return NodeCluster.UntilAsync(
            async () => await PostgresServer.QueryAsync(database, query) is true,
            TimeSpan.FromMinutes(2), "A seat was not released.");
    }
}
