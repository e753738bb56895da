using Gossip.Tests.Seats;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Lifecycle;

/// <summary>The exit code of an application that has ended because of its node.</summary>
[Row("G55")]
[Slow]
public sealed class ExitCodeTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData("returns-0", 1)]
    [InlineData("returns-7", 7)]
    [InlineData("starts-again", 0)]
    public async Task A_lost_seat_is_a_failure_unless_the_program_starts_another_node(
        string ending, int code)
    {
        await using var shop = await Instances.CreateAsync(server);
        using var process = new LimitedProcess(["seat", shop.Database, ending]);
        await process.WaitForLineAsync("Ready");

        await shop.QueryAsync("UPDATE gossip_seats.seats SET number = number + 1");

        await process.AssertExitAsync(code);
        Assert.Contains("Main goes on", process.Output);
    }

    [Theory]
    [InlineData("StopHost", 1)]
    [InlineData("Ignore", 0)]
    [InlineData("TestServer", 0)]
    public async Task A_service_that_the_store_ends_is_a_failure_if_it_stops_the_host(
        string behavior, int code)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-exit-");
        try
        {
            using var process = new LimitedProcess(["store", directory.FullName, behavior]);

            await process.AssertExitAsync(code);
            Assert.Contains("Main goes on", process.Output);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
