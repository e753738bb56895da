using Gossip.Actors.Keys;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Seats;

/// <summary>Runs every statement of a store on the prefixed tables of a seat.</summary>
[Row("G43")]
[Slow]
public sealed class SeatStoreTests(PostgresServer server)
    : StoreTestBase, IClassFixture<PostgresServer>, IAsyncLifetime
{
    private PostgresSeatRegistry? _registry;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_registry is not null)
        {
            await _registry.DisposeAsync();
        }
    }

    protected override async Task<IEntryStore> OpenAsync()
    {
        if (_registry is null)
        {
            using var key = P256Signer.Generate();
            var user = new SeatUser($"{key.Self}", "shop", 1);
            var connections = new PostgresConnections(new(server.DefaultDatabase));
            _registry = new PostgresSeatRegistry(
                new(connections, user.Instance), user, TimeProvider.System,
                NullLogger.Instance);
            await _registry.OpenAsync(Go);
            await _registry.CreateAsync(key.Self, "", Go);
        }

        var seat = Assert.Single((await _registry.ListAsync(Go)).Seats);
        return await _registry.OpenStoreAsync(seat, Go);
    }
}
