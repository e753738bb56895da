using System.Text;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Releases;

/// <summary>The current build opens the SQLite stores and the backups of each release.</summary>
[Slow]
public sealed class ReleaseStoreTests
{
    [Theory]
    [InlineData("228347b/sqlite")]
    [InlineData("50a6274/sqlite")]
    [InlineData("b8309c05/sqlite")]
    [InlineData("e742d7bf/sqlite")]
    [InlineData("56e5b473/sqlite")]
    [InlineData("cf43580c/sqlite")]
    [InlineData("7d59997a/sqlite")]
    public async Task A_store_has_everything_that_its_release_read_back(string name)
    {
        using var fixture = new ReleaseFixture(name);

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
    }

    [Theory]
    [InlineData("50a6274/sqlite")]
    [InlineData("b8309c05/sqlite")]
    [InlineData("e742d7bf/sqlite")]
    [InlineData("56e5b473/sqlite")]
    [InlineData("cf43580c/sqlite")]
    [InlineData("7d59997a/sqlite")]
    public async Task A_backup_has_everything_that_its_release_read_back(string name)
    {
        using var fixture = new ReleaseFixture(name);
        Directory.Delete(fixture.DataDirectory, recursive: true);

        GossipBackup.Restore(fixture.FileOf("backup.zip"), fixture.DataDirectory, null, default);

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
    }

    [Fact]
    public async Task A_migration_is_logged_once()
    {
        using var fixture = new ReleaseFixture("b8309c05/sqlite");

        var line = Assert.Single(await fixture.ReadMigrationLogAsync());

        Assert.Contains($"from schema 19 to schema {SqliteSchema.Migrations.Count}.", line);
        Assert.Empty(await fixture.ReadMigrationLogAsync());
    }

    [Theory]
    [InlineData("b8309c05/killed")]
    [InlineData("e742d7bf/killed")]
    [InlineData("56e5b473/killed")]
    [InlineData("cf43580c/killed")]
    [InlineData("7d59997a/killed")]
    public async Task The_store_of_a_killed_node_has_its_last_commits_and_their_ids(string name)
    {
        using (var untouched = new ReleaseFixture(name))
        {
            Assert.NotEqual(0L, untouched.Query("gossip.db", "SELECT count(*) FROM tail"));
        }

        using var fixture = new ReleaseFixture(name);
        await using var release = await fixture.StartAsync();
        var node = release.Node;

        await node.PublishAsync(ReleaseOrders.Topic, "30", new() { MessageId = "order-30" });

        var entries = await ReleaseReport.EntriesAsync(node, new(ReleaseOrders.Topic));
        Assert.Equal(
            Enumerable.Range(1, 30).Select(number => $"{number}"),
            entries.Select(entry => Encoding.UTF8.GetString(entry.Payloads[0].Data.Span)));
    }

    /// <summary>This fails if someone edits a released migration.</summary>
    [Theory]
    [InlineData("50a6274/sqlite")]
    [InlineData("b8309c05/sqlite")]
    [InlineData("e742d7bf/sqlite")]
    [InlineData("56e5b473/sqlite")]
    [InlineData("cf43580c/sqlite")]
    [InlineData("7d59997a/sqlite")]
    public async Task A_migrated_store_has_the_schema_of_a_new_one(string name)
    {
        using var migrated = new ReleaseFixture(name);
        using var created = new ReleaseFixture(name);
        Directory.Delete(created.DataDirectory, recursive: true);

        Assert.Equal(await ReadSchemaAsync(created), await ReadSchemaAsync(migrated));

        static async Task<string[]> ReadSchemaAsync(ReleaseFixture fixture)
        {
            await (await fixture.StartAsync()).DisposeAsync();
            var schema = (string)fixture.Query(
                "gossip.db", "SELECT group_concat(sql, ';' ORDER BY name) FROM sqlite_master")!;
            return [.. schema.Split(';').Select(sql => string.Concat(sql.Split()))];
        }
    }

    /// <summary>These releases corrected only the times of segments for jumps of the clock.
    /// </summary>
    [Theory]
    [InlineData("50a6274/sqlite")]
    [InlineData("b8309c05/sqlite")]
    public async Task Migrated_entries_have_the_age_of_their_segment(string name)
    {
        const long Corrected = 2_000_000_000_000;
        using var fixture = new ReleaseFixture(name);
        fixture.Query("gossip.db", $"UPDATE segments SET newest = {Corrected}");

        await using var store = await SqliteStore.OpenAsync(fixture.DataDirectory, default);
        var measured = await ((IEntryAgeStore)store)
            .MeasureAsync(new(TopicId.OfPublic(ReleaseNode.News)), default);

        Assert.Equal([Corrected], measured.Ranges!.Values.Select(r => r.First.Arrived).Distinct());
    }

    [Fact]
    public async Task A_key_of_50a6274_returns_its_first_receipts_for_any_content()
    {
        using var fixture = new ReleaseFixture("50a6274/sqlite");
        await using var release = await fixture.StartAsync();

        var receipts = await release.Node.PublishAsync(
            ReleaseNode.News, [new Payload("other"u8.ToArray())], new() { Key = new("order-17") },
            default);

        Assert.Equal(2, receipts.Length);
        Assert.Equal((await release.PublishKeyedAsync()).AsEnumerable(), receipts);
    }

    [Fact]
    public async Task A_store_of_228347b_that_50a6274_migrated_lacks_only_skips_without_a_snapshot()
    {
        using var fixture = new ReleaseFixture("50a6274/from-228347b");

        await ReleaseComparison.RunAsync(
            fixture,
            ReleaseFixture.ReportOf("228347b/sqlite"),
            async release =>
            {
                // The migration of 50a6274 deleted the rows of actors without a snapshot.
                await ReleaseFixture.ParkedAsync(release, "picky");
                await release.Node.ResumeActorAsync(ReleaseNode.News, "picky", skip: true, default);
            });
    }
}
