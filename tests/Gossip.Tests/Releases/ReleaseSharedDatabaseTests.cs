using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>The current build imports the seats in the shared database of a release.</summary>
[Slow]
[Row("G43")]
[Row("G56")]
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

        AssertContinued(ReleaseArchive.ReportOf(name), lines);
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

        // Each topic has the longest retention, and each subscription continues from the furthest.
        const string Earlier = "order 5, order 6, order 7";
        var expected = ReleaseArchive.ReportOf(name).Select(line => line
            .Replace("has order 8", $"has {Earlier}, order 8", StringComparison.Ordinal)
            .Replace("with order 9", "with order 10", StringComparison.Ordinal)
            .Replace("with order 6", "with order 7", StringComparison.Ordinal));
        AssertContinued([.. expected], lines);
    }

    /// <summary>This fails if someone changes the tables without a migration.</summary>
    [PostgresTheory]
    [InlineData("cf43580c/shared")]
    [InlineData("7d59997a/shared")]
    public async Task The_list_and_the_shared_tables_have_the_schema_of_a_new_database(string name)
    {
        var (migrated, created) = (await LoadAsync(name), await server.CreateDatabaseAsync());

        Assert.Equal(await ReadSchemaAsync(created), await ReadSchemaAsync(migrated));
    }

    /// <summary>Only the seats may differ, because no instance takes one of a release.</summary>
    private static void AssertContinued(string[] report, List<string> lines)
    {
        Assert.Equal(WithoutSeats(report), WithoutSeats(lines));
        Assert.DoesNotContain(
            lines.Intersect(report), line => line.Contains("takes", StringComparison.Ordinal));

        static string WithoutSeats(IEnumerable<string> all) =>
            string.Join('\n', all.Select(line => line.Split(" takes seat ")[0]));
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
            ) AS parts(owner, item) WHERE owner !~ '^seat[0-9]'
            """);
        Assert.Contains("|actor_events ", $"{schema}", StringComparison.Ordinal);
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
