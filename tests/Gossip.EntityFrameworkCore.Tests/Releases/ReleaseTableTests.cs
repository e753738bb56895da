using Gossip.Tests;
using Gossip.Tests.Releases;
using Gossip.Tests.Storage;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore.Tests;

/// <summary>The current build uses the migrations and the rows that a release wrote.</summary>
[Slow]
[Row("G28")]
public sealed class ReleaseTableTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task Waiting_rows_are_relayed_and_handled_messages_are_skipped(Provider provider)
    {
        foreach (var release in HubFixture.Releases)
        {
            using var fixture = provider == Provider.Postgres
                ? await HubFixture.LoadAsync($"{release}/hub-postgres", server)
                : new HubFixture($"{release}/hub-sqlite");

            var lines = await ReleaseSales.ContinueAsync(fixture.Hub);

            Assert.Equal(fixture.ReportOf(ReleaseSales.Feature), lines);
        }
    }

    [Theory, On(Provider.Sqlite), On(Provider.Postgres)]
    public async Task The_migration_of_0_3_0_creates_the_current_tables(Provider provider)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-ef-");
        var database = provider == Provider.Postgres ? await server.CreateDatabaseAsync() : null;
        try
        {
            await using var app = new ReleaseApplication(new(folder.FullName, database));
            Assert.False(app.Db.Database.HasPendingModelChanges());
            Assert.Single(await app.Db.Database.GetPendingMigrationsAsync());

            await app.Db.Database.MigrateAsync();

            await app.StartRelayAsync();
            app.Db.Publish("sales", "first");
            await app.Db.SaveChangesAsync();
            var sale = Assert.Single(await ReleaseHub.ReadUntilAsync(app.Node, "sales", "first"));
            Assert.True(await app.Db.HandleOnceAsync("billing", sale, () => { }));
            await app.WaitForRowsAsync(0);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
