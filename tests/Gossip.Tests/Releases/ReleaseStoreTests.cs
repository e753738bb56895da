using Gossip.Actors;

namespace Gossip.Tests.Releases;

/// <summary>The current build opens the SQLite stores and the backups of each release.</summary>
public sealed class ReleaseStoreTests
{
    [Theory]
    [InlineData("228347b/sqlite")]
    [InlineData("50a6274/sqlite")]
    public async Task A_store_has_everything_that_its_release_read_back(string name)
    {
        using var fixture = new ReleaseFixture(name);

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
    }

    [Theory]
    [InlineData("50a6274/sqlite")]
    public async Task A_backup_has_everything_that_its_release_read_back(string name)
    {
        using var fixture = new ReleaseFixture(name);
        Directory.Delete(fixture.DataDirectory, recursive: true);

        GossipBackup.Restore(fixture.FileOf("backup.zip"), fixture.DataDirectory, null, default);

        await ReleaseComparison.RunAsync(fixture, ReleaseFixture.ReportOf(name));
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
