using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;

namespace Gossip.Tests.Storage;

/// <summary>SQLite 3.53 drops all commits behind a damaged frame, and reports nothing.</summary>
[Row("E2")]
public sealed class WriteAheadLogTests : SqliteTestBase
{
    [Theory]
    [InlineData(-1, false)]
    [InlineData(-30 * 4096, true)]
    [InlineData(0, true)] // The header's magic number.
    [InlineData(10, true)] // Its page size.
    [InlineData(16, true)] // Its salt.
    [InlineData(31, true)] // Its checksum.
    [Slow]
    public async Task Damage_before_the_last_commit_is_reported_and_ends_the_incarnation(
        int offset, bool isLoss)
    {
        Dictionary<string, byte[]> crashed;
        await using (var store = await OpenAsync())
        {
            await ExecuteAsync(store, "PRAGMA wal_checkpoint(TRUNCATE)");
            for (var seq = 1; seq <= 20; seq++)
            {
                await store.CommitAsync(Log.Append(seq, seq, seq), 1, Go);
            }

            crashed = new[] { DbFile, DbFile + "-wal", InDirectory("gossip.epoch") }
                .ToDictionary(file => file, File.ReadAllBytes);
        }

        crashed[DbFile + "-wal"][offset < 0 ? ^-offset : offset] ^= 1;
        crashed.ToList().ForEach(file => File.WriteAllBytes(file.Key, file.Value));

        Assert.Equal(isLoss, GossipStoreFile.Verify(Directory, null, Go).Problem is not null);
        if (isLoss)
        {
            // Any of those commits may have been a revocation.
            var refusal = Assert.Throws<GossipException>(
                () => GossipStoreFile.Repair(Directory, force: false, null, Go));
            Assert.Matches("write-ahead log.*--force", refusal.Message);
        }

        Assert.All(crashed, file => Assert.Equal(file.Value, File.ReadAllBytes(file.Key)));
        await using var again = await OpenAsync();
        Assert.Equal(
            isLoss,
            again.MovedReason?.Contains("log is damaged", StringComparison.Ordinal) is true);
    }
}
