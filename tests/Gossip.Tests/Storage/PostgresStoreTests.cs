using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

[Slow]
public sealed class PostgresStoreTests(PostgresServer server)
    : StoreTestBase, IClassFixture<PostgresServer>, IDisposable
{
    private readonly TestDirectory _directory = new();
    private string? _database;

    protected override async Task<IEntryStore> OpenAsync() => await PostgresStore.OpenAsync(
        _database ??= await server.CreateDatabaseAsync(), _directory.Path, Go);

    public void Dispose() => _directory.Dispose();
}
