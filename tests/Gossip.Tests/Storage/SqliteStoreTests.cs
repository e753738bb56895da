using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;

namespace Gossip.Tests.Storage;

public class SqliteStoreTests : StoreTestBase, IDisposable
{
    private readonly TestDirectory _directory = new();

    protected override async Task<IEntryStore> OpenAsync() =>
        await SqliteStore.OpenAsync(_directory.Path, Go);

    public void Dispose()
    {
        _directory.Dispose();
        GC.SuppressFinalize(this);
    }
}

/// <summary>The same contract, with all but the smallest payloads in files.</summary>
[Slow]
public sealed class SqliteStoreWithFilesTests : SqliteStoreTests
{
    protected override async Task<IEntryStore> OpenAsync()
    {
        var store = (SqliteStore)await base.OpenAsync();
        await store.Writer.DoAsync((s, _) => ((SqliteSession)s).Files.BytesMin = 10, Go);
        return store;
    }
}
