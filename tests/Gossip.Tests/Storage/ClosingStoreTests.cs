using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Storage;

public sealed class ClosingStoreTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("gossip-");

    public void Dispose() => _directory.Delete(recursive: true);

    /// <summary>Such a fault would make the next start take the store for a restored one.</summary>
    [Fact]
    public async Task A_late_check_does_not_report_the_files_that_closing_has_changed()
    {
        var store = SqliteStore.Open(
            Path.Combine(_directory.FullName, SqliteStore.FileName), SqliteSchema.Migrations,
            TimeProvider.System);
        await store.DisposeAsync();

        Assert.Null(store.Watch.CheckAll());
    }
}
