using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Gossip.NodeSimulation.Tests;

/// <summary>Does the same to the seats of a real and of a simulated server.</summary>
internal abstract class SeatServer : IAsyncDisposable
{
    private readonly List<SqlStore> _stores = [];

    public abstract ISeatReader Reader { get; }

    protected static Did NewDid()
    {
        using var key = P256Signer.Generate();
        return key.Self;
    }

    /// <summary>Adds a seat that has no tables yet.</summary>
    public abstract Task<Seat> CreateAsync();

    public async Task<SqlStore> OpenAsync(Seat seat)
    {
        _stores.Add(await OpenStoreAsync(seat));
        return _stores[^1];
    }

    public abstract Task RaiseFormatAsync(Seat seat);

    /// <summary>The seat's store must be closed.</summary>
    public abstract Task DeleteAsync(Seat seat);

    public abstract Task WhileLockedAsync(Seat seat, Func<Task> work);

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var store in _stores)
        {
            await store.DisposeAsync();
        }
    }

    protected abstract Task<SqlStore> OpenStoreAsync(Seat seat);

    public sealed class Real(string database) : SeatServer
    {
        private readonly PostgresSeatRegistry _registry = new(
            new(new(new(database)), 1), new("test", "shop", 1), "", TimeProvider.System,
            NullLogger.Instance);

        public override ISeatReader Reader => _registry.Reader;

        public override async Task<Seat> CreateAsync()
        {
            await _registry.OpenAsync(default);
            return await _registry.CreateAsync(NewDid(), "", default);
        }

        public override Task RaiseFormatAsync(Seat seat) => PostgresServer.QueryAsync(
            database, $"UPDATE {SeatSchema.Name}.seats SET format = 1000 WHERE id = {seat.Id}");

        public override async Task DeleteAsync(Seat seat)
        {
            await _registry.ReleaseAsync(seat, default);
            Assert.True(await _registry.TryDeleteAsync(seat with { IsReleased = true }, default));
        }

        public override async Task WhileLockedAsync(Seat seat, Func<Task> work)
        {
            await using var connection = new NpgsqlConnection(database);
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            await using var command = new NpgsqlCommand(
                $"LOCK {SeatSchema.Name}.{SeatSchema.PrefixOf(seat.Id)}logs", connection);
            await command.ExecuteNonQueryAsync();
            await work();
        }

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            await _registry.DisposeAsync();
        }

        protected override Task<SqlStore> OpenStoreAsync(Seat seat) =>
            _registry.OpenStoreAsync(seat, SeatUse.Run, default);
    }

    public sealed class Simulated : SeatServer
    {
        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-seats");
        private readonly List<SimulatedSeat> _seats = [];
        private readonly List<SimulatedSession> _readers = [];

        public Simulated() => Reader = new SimulatedSeatReader(
            () => _seats.FindAll(seat => !seat.IsDeleted), OpenReader, () => Task.CompletedTask);

        public override ISeatReader Reader { get; }

        public override Task<Seat> CreateAsync()
        {
            var row = new Seat(_seats.Count + 1, NewDid(), "shop");
            _seats.Add(new(new($"{_folder.FullName}/{row.Id}"), "") { Row = row });
            return Task.FromResult(row);
        }

        public override Task RaiseFormatAsync(Seat seat)
        {
            Find(seat).Row = seat with { Format = 1000 };
            return Task.CompletedTask;
        }

        public override Task DeleteAsync(Seat seat)
        {
            Find(seat).Delete();
            return Task.CompletedTask;
        }

        public override async Task WhileLockedAsync(Seat seat, Func<Task> work)
        {
            Find(seat).Locks++;
            await work();
            Find(seat).Locks--;
        }

        public override async ValueTask DisposeAsync()
        {
            await base.DisposeAsync();
            _readers.ForEach(session => session.Dispose());
            _folder.Delete(recursive: true);
        }

        protected override Task<SqlStore> OpenStoreAsync(Seat seat) =>
            Task.FromResult<SqlStore>(SimulatedSeatStore.Open(
                Find(seat), seat, writer => new(Find(seat), writer, () => { }), () => 0,
                TimeProvider.System));

        private SimulatedSeat Find(Seat seat) => _seats.Single(one => one.Row.Id == seat.Id);

        private SimulatedSession OpenReader(SimulatedSeat seat)
        {
            _readers.Add(new(seat, taken: null, () => { }));
            return _readers[^1];
        }
    }
}
