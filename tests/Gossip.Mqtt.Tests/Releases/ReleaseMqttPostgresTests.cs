using Gossip.Tests;
using Gossip.Tests.Releases;
using Gossip.Tests.Storage;

namespace Gossip.Mqtt.Tests;

/// <summary>The current listener uses the data that a release stored in PostgreSQL.</summary>
[Slow]
public sealed class ReleaseMqttPostgresTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData("e742d7bf/hub-postgres")]
    [InlineData("56e5b473/hub-postgres")]
    [InlineData("cf43580c/hub-postgres")]
    [InlineData("7d59997a/hub-postgres")]
    public async Task Clients_get_their_sessions_retained_messages_and_wills(string archive)
    {
        using var fixture = await HubFixture.LoadAsync(archive, server);

        var lines = await ReleaseMqtt.ContinueAsync(fixture.Hub);

        Assert.Equal(fixture.ReportOf(ReleaseMqtt.Feature), lines);
    }

    [PostgresTheory]
    [Row("G56")]
    [InlineData("7d59997a/services")]
    public async Task Clients_get_their_sessions_from_vacant_and_held_seats(string name)
    {
        using var archive = new ReleaseArchive(name);
        var database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(database, archive.FileOf("dump.sql"));

        var lines = await ReleaseMqtt.ContinueServicesAsync(database);

        Assert.Equal(ReleaseArchive.ReportOf($"{name}-mqtt"), lines);
    }
}
