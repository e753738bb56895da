using Gossip.Actors.Api.Packages;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Seats;

/// <summary>A server without free connections still serves the connections that it has.</summary>
[Row("G56")]
[Slow]
public sealed class PartialOutageTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public async Task An_instance_does_not_count_the_silence_of_others_while_any_of_its_work_fails()
    {
        await using var shop = await Instances.CreateAsync(server);
        var node = await shop.StartAsync();
        await Instances.UntilAsync(() => !NodeSeats.IsCutOff(node), "It starts cut off.");

        node.Outage.Note("The database has no free connections.");

        Assert.True(NodeSeats.IsCutOff(node));
        await Instances.UntilAsync(() => !NodeSeats.IsCutOff(node), "It stays cut off.");
    }
}
