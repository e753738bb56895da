using Gossip.Tests;
using Gossip.Tests.Storage;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>Runs the cells of the <see cref="Matrix"/> in which a node takes a seat.</summary>
[Slow]
[Row("G52")]
[Collection(ListensToProcess.Name)]
public sealed class SeatLifecycleTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    public static TheoryData<HostKind, Ending, Registration> Rows => Matrix.RowsOf(StoreKind.Seat);

    [PostgresTheory]
    [MemberData(nameof(Rows))]
    public async Task Nothing_is_lost_repeated_or_left_locked(
        HostKind host, Ending ending, Registration order)
    {
        var database = await server.CreateDatabaseAsync();

        await Scenario.RunAsync(new(host, ending, order, StoreKind.Seat), database);

        // The peer has one seat. A successor that found the other one occupied would add a third.
        var seats =
            await PostgresServer.QueryAsync(database, "SELECT count(*) FROM gossip_seats.seats");
        Assert.Equal(2L, seats);
    }
}
