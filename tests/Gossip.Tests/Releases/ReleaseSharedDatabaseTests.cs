using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>The current build takes and reads the seats in the shared database of a release.
/// </summary>
[Slow]
[Row("G43")]
public sealed class ReleaseSharedDatabaseTests(PostgresServer server)
    : IClassFixture<PostgresServer>
{
    [PostgresTheory]
    [InlineData("cf43580c/shared")]
    [InlineData("7d59997a/shared")]
    public async Task Held_and_vacant_seats_continue_as_they_did_in_the_release(string name)
    {
        var database = await LoadAsync(name);
        Assert.Equal(
            "1 shop released, 2 shop released, 3 billing held", await DescribeSeatsAsync(database));
        Assert.Equal(true, await PostgresServer.QueryAsync(database, """
            SELECT (SELECT count(*) FROM gossip_seats.seat2_entries)
                > (SELECT count(*) FROM gossip_seats.seat1_entries)
            """));

        var lines = await ReleaseSeats.ContinueAsync(database);

        Assert.Equal(ReleaseArchive.ReportOf(name), lines);
    }

    [PostgresTheory]
    [InlineData("7d59997a/services")]
    public async Task Two_applications_keep_their_messages_consumers_actors_and_timers(string name)
    {
        var database = await LoadAsync(name);
        Assert.Equal(
            "1 shop released, 2 shop held, 3 billing released, 4 billing held",
            await DescribeSeatsAsync(database));

        var lines = await ReleaseServiceSeats.ContinueAsync(database);

        Assert.Equal(ReleaseArchive.ReportOf(name), lines);
    }

    /// <summary>This fails if someone changes the tables without a migration.</summary>
    [PostgresTheory]
    [InlineData("cf43580c/shared")]
    [InlineData("7d59997a/shared")]
    public async Task The_list_and_a_taken_seat_have_the_schema_of_a_new_database(string name)
    {
        var (migrated, created) = (await LoadAsync(name), await server.CreateDatabaseAsync());
        await PostgresServer.QueryAsync(migrated, "DELETE FROM gossip_seats.seats WHERE id > 1");

        Assert.Equal(await ReadSchemaAsync(created), await ReadSchemaAsync(migrated));
    }

    private static Task<object?> DescribeSeatsAsync(string database) =>
        PostgresServer.QueryAsync(database, """
            SELECT string_agg(concat_ws(' ', id, application,
                CASE WHEN is_released THEN 'released' ELSE 'held' END), ', ' ORDER BY id)
            FROM gossip_seats.seats
            """);

    private static async Task<string[]> ReadSchemaAsync(string database)
    {
        await (await new ReleaseSeats(database, new()).StartAsync(ReleaseSeats.Shop))
            .DisposeAsync();
        var schema = await PostgresServer.QueryAsync(database, """
            SELECT string_agg(item, '|' ORDER BY item) FROM (
                SELECT table_name, concat_ws(
                    ' ', table_name, column_name, data_type, is_nullable, column_default)
                    FROM information_schema.columns WHERE table_schema = 'gossip_seats'
                UNION SELECT tablename, indexdef FROM pg_indexes WHERE schemaname = 'gossip_seats'
                UNION SELECT proname, regexp_replace(pg_get_functiondef(oid), '\s+', ' ', 'g')
                    FROM pg_proc WHERE pronamespace = 'gossip_seats'::regnamespace
                UNION SELECT 'format', 'format ' || version FROM gossip_seats.format
            ) AS parts(owner, item) WHERE owner !~ '^seat[23]_'
            """);
        Assert.Contains("seat1_actor_events", $"{schema}", StringComparison.Ordinal);
        return $"{schema}".Split('|');
    }

    private async Task<string> LoadAsync(string name)
    {
        using var archive = new ReleaseArchive(name);
        var database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(database, archive.FileOf("dump.sql"));
        return database;
    }
}
