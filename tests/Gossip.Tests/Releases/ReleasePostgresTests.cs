using Gossip.Actors.Storage.Postgres;
using Gossip.Tests.Storage;

namespace Gossip.Tests.Releases;

/// <summary>The current build opens the PostgreSQL database of each release.</summary>
[Slow]
public sealed class ReleasePostgresTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    [StoreFact]
    public Task The_database_of_50a6274_has_everything_that_it_read_back() =>
        CompareAsync("50a6274/postgres");

    [StoreFact]
    public Task The_database_of_b8309c05_has_everything_that_it_read_back() =>
        CompareAsync("b8309c05/postgres");

    [StoreFact]
    public Task The_database_of_e742d7bf_has_everything_that_it_read_back() =>
        CompareAsync("e742d7bf/postgres");

    [StoreFact]
    public Task The_database_of_56e5b473_has_everything_that_it_read_back() =>
        CompareAsync("56e5b473/postgres");

    [StoreFact]
    public Task The_database_of_cf43580c_has_everything_that_it_read_back() =>
        CompareAsync("cf43580c/postgres");

    [StoreFact]
    public Task The_database_of_7d59997a_has_everything_that_it_read_back() =>
        CompareAsync("7d59997a/postgres");

    [StoreFact]
    public async Task A_migration_is_logged_once()
    {
        using var fixture = new ReleaseFixture("b8309c05/postgres");
        fixture.Database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(fixture.Database, fixture.FileOf("dump.sql"));

        Assert.Contains("from schema 10 to", Assert.Single(await fixture.ReadMigrationLogAsync()));
        Assert.Empty(await fixture.ReadMigrationLogAsync());
    }

    /// <summary>This fails if someone edits a released migration.</summary>
    [PostgresTheory]
    [InlineData("b8309c05/postgres")]
    [InlineData("e742d7bf/postgres")]
    [InlineData("56e5b473/postgres")]
    [InlineData("cf43580c/postgres")]
    [InlineData("7d59997a/postgres")]
    public async Task A_migrated_database_has_the_schema_of_a_new_one(string name)
    {
        using var migrated = new ReleaseFixture(name);
        migrated.Database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(migrated.Database, migrated.FileOf("dump.sql"));
        using var created = new ReleaseFixture(name);
        created.Database = await server.CreateDatabaseAsync();
        Directory.Delete(created.DataDirectory, recursive: true);

        Assert.Equal(await ReadSchemaAsync(created), await ReadSchemaAsync(migrated));
    }

    /// <summary>
    /// Behind PgBouncer, that release wrote to public. Connected directly, it then created an empty
    /// store in gossip. The application has a table of its own, and rows in Akka's journal.
    /// </summary>
    [ShellFact(PgBouncer.Probe)]
    public async Task Tables_of_50a6274_in_public_are_moved_through_PgBouncer()
    {
        const string Name = "50a6274/postgres";
        using var fixture = new ReleaseFixture(Name);
        var database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(database, fixture.FileOf("dump.sql"));
        await PostgresServer.QueryAsync(database, """
            DROP SCHEMA public; ALTER SCHEMA gossip RENAME TO public;
            CREATE SCHEMA gossip;
            CREATE TABLE public.message_ids(own text); INSERT INTO public.message_ids VALUES('own');
            INSERT INTO public.journal(created, deleted, persistence_id, sequence_number, message)
                VALUES(1, false, 'order-17', 1, '');
            """);
        foreach (var table in PostgresSchema.TablesOf(1))
        {
            await PostgresServer.QueryAsync(
                database, $"CREATE TABLE gossip.{table}(LIKE public.{table})");
        }

        await PostgresServer.QueryAsync(database, "INSERT INTO gossip.meta VALUES('schema', '1')");
        using var pooler = await PgBouncer.StartAsync(database);
        fixture.Database = pooler.Url;

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(Name));

        Assert.Equal(
            "journal message_ids snapshot tags | order-17 | 0 | own",
            await PostgresServer.QueryAsync(database, """
                SELECT concat_ws(' | ',
                    (SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables
                        WHERE schemaname = 'public'),
                    (SELECT string_agg(persistence_id, ' ') FROM public.journal),
                    (SELECT count(*) FROM public.snapshot), (SELECT own FROM public.message_ids))
                """));
    }

    private async Task CompareAsync(string name)
    {
        using var fixture = new ReleaseFixture(name);
        fixture.Database = await server.CreateDatabaseAsync();
        await PostgresDump.LoadAsync(fixture.Database, fixture.FileOf("dump.sql"));

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
    }

    /// <summary>Leaves out the tables that Akka.Persistence.Sql creates on demand.</summary>
    private static async Task<string[]> ReadSchemaAsync(ReleaseFixture fixture)
    {
        await (await fixture.StartAsync()).DisposeAsync();
        var schema = await PostgresServer.QueryAsync(fixture.Database!, """
            SELECT string_agg(item, ';' ORDER BY item) FROM (
                SELECT table_name, concat_ws(' ', table_name, column_name, data_type, is_nullable)
                    FROM information_schema.columns WHERE table_schema = 'gossip'
                UNION SELECT tablename, indexdef FROM pg_indexes WHERE schemaname = 'gossip'
            ) AS parts(owner, item) WHERE owner NOT IN ('journal', 'snapshot', 'tags')
            """);
        Assert.Contains("consumer_groups", $"{schema}", StringComparison.Ordinal);
        return $"{schema}".Split(';');
    }
}
