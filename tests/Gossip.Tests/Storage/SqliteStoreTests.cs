using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

public class SqliteStoreTests : StoreContract, IDisposable
{
    private readonly TestDirectory _directory = new();

    protected override async Task<IEntryStore> CreateAsync() =>
        await SqliteStore.OpenAsync(_directory.Path, Go);

    protected override async Task<IEntryStore> ReopenAsync(IEntryStore store)
    {
        await store.DisposeAsync();
        return await CreateAsync();
    }

    public void Dispose()
    {
        _directory.Dispose();
        GC.SuppressFinalize(this);
    }
}

/// <summary>The same contract, with all but the smallest payloads in files.</summary>
public sealed class SqliteStoreWithFilesTests : SqliteStoreTests
{
    protected override async Task<IEntryStore> CreateAsync()
    {
        var store = (SqliteStore)await base.CreateAsync();
        await store.Writer.DoAsync((s, _) => ((SqliteSession)s).Files.BytesMin = 10, Go);
        return store;
    }
}
