using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

public sealed class PostgresStoreTests(PostgresServer server)
    : StoreContract, IClassFixture<PostgresServer>, IDisposable
{
    private readonly TestDirectory _directory = new();
    private string? _database;

    protected override async Task<IEntryStore> CreateAsync() => await PostgresStore.OpenAsync(
        _database ??= await server.CreateDatabaseAsync(), _directory.Path, Go);

    protected override async Task<IEntryStore> ReopenAsync(IEntryStore store)
    {
        await store.DisposeAsync();
        return await CreateAsync();
    }

    public void Dispose() => _directory.Dispose();
}
