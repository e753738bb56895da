using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Shared;

namespace Gossip.NodeSimulation;

/// <summary>
/// The connections of one instance to the shared database. Its calls take turns, and each is one
/// transaction with a round trip around it.
/// </summary>
internal sealed class SimulatedRegistry : ISeatRegistry
{
    private readonly World _world;
    private readonly SimulatedDatabase _database;
    private readonly Dice _dice;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly OneStoreClient _oneStore;

    private TimeSpan _lockedUntil;
    private int _connections;
    private int _channels;
    private int _renewedOn = 1;
    private bool _isClosed;

    public SimulatedRegistry(
        World world, SimulatedDatabase database, Instance instance, SeatUser user)
    {
        (_world, _database, Instance, User) = (world, database, instance, user);
        _dice = new(world.Story.Seed, $"{instance} {instance.Number} database");
        _oneStore = new(world, database, instance, user);
        instance.Process.Exited += () => Disconnect(
            instance.HasLostPower ? SimulatedDatabase.KeepAliveTime : TimeSpan.Zero);
    }

    public Instance Instance { get; }

    public SeatUser User { get; }

    /// <summary>The newest one. An instance opens another only after that has ended.</summary>
    public SimulatedChannel? Channel { get; private set; }

    public bool HasLock => _world.Now < _lockedUntil;

    public void Disconnect(TimeSpan lockTime)
    {
        _lockedUntil = TimeSpan.FromTicks(
            Math.Min(_lockedUntil.Ticks, (_world.Now + lockTime).Ticks));
        Channel?.Break(isSilent: lockTime > TimeSpan.Zero);

        // The files of a process that has ended are closed already.
        if (!Instance.Process.HasExited)
        {
            _oneStore.Disconnect();
        }
    }

    public Task<byte[]> OpenAsync(CancellationToken stop) => RunAsync(
        () =>
        {
            _database.OneStore.CreateUnlessExists();
            return _database.Secret;
        },
        stop);

    public async Task<IPacketChannel> OpenChannelAsync(Action<byte[]> received)
    {
        var number = ++_channels;
        await TravelAsync();
        if (!_database.MayListen(Instance.Machine))
        {
            throw new StoreException(StoreFault.Io, "The database has too many connections.");
        }

        var channel = new SimulatedChannel(
            _world, Instance, $"{Instance} {Instance.Number} channel {number}", received);
        Channel = number == _channels ? channel : Channel;
        return channel;
    }

    public Task<SeatList> ListAsync(CancellationToken stop) => RunAsync(_database.List, stop);

    public Task<bool> RenewAsync(SeatRenewal renewal, CancellationToken stop) => RunAsync(
        () =>
        {
            if (FindHeld(renewal.Own) is { } own)
            {
                own.RenewedAt = own.UsedAt = _database.Now;
                own.Row = own.Row with
                {
                    Address = renewal.Address,
                    TopicsVersion = renewal.TopicsVersion,
                };
            }

            var wasInterrupted = _renewedOn != _connections;
            _renewedOn = _connections;
            return wasInterrupted;
        },
        stop);

    public Task<Seat> CreateAsync(Did did, string key, CancellationToken stop) => RunAsync(
        () => Assign(_database.AddSeat(did, User.Application, key), SeatUse.Run), stop);

    public Task<Seat?> TryTakeAsync(Seat seen, SeatUse use, CancellationToken stop) =>
        RunAsync(() => TryVacate(seen, $"{use}") is { } seat ? Assign(seat, use) : null, stop);

    public Task ReleaseAsync(Seat taken, CancellationToken stop) => RunAsync(
        () =>
        {
            if (FindHeld(taken) is { } seat)
            {
                seat.Row = seat.Row with { IsReleased = true };
                seat.UsedAt = seat.Row.Occupant == User.Instance ? _database.Now : seat.UsedAt;
            }
        },
        stop);

    public Task<bool> TryDeleteAsync(Seat seen, CancellationToken stop) => RunAsync(
        () =>
        {
            if (TryVacate(seen, "Delete") is not { } seat)
            {
                return false;
            }

            _database.Checks?.CheckDeletion(seat);
            seat.Delete();
            _database.Seats.Remove(seat);
            return true;
        },
        stop);

    public Task<string?> ReadKeyAsync(Seat seat, CancellationToken stop) =>
        RunAsync(() => _database.FindSeat(seat.Id)?.Key, stop);

    public Task<SharedStore> OpenStoreAsync(Seat own, CancellationToken stop) => RunAsync(
        () => _oneStore.OpenStore(FindHeld(own) ?? throw OneStoreWriter.SeatLost(), own), stop);

    public Task<ImmutableArray<string>> ChangeNotesAsync(
        NoteChanges changes, CancellationToken stop) => RunAsync<ImmutableArray<string>>(
        () =>
        {
            _database.Notes.ExceptWith(changes.Removed);
            _database.Notes.UnionWith(changes.Added);
            return [.. _database.Notes];
        },
        stop);

    public ValueTask DisposeAsync()
    {
        _isClosed = true;

        // The real channel has its own connections, so it does not fail with the registry.
        Channel?.Dispose();
        Disconnect(TimeSpan.Zero);
        return ValueTask.CompletedTask;
    }

    private SimulatedSeat? FindHeld(Seat taken) =>
        _database.Seats.Find(seat => seat.Row.Id == taken.Id && seat.IsHeldBy(taken));

    private SimulatedSeat? TryVacate(Seat seen, string purpose)
    {
        if (!_database.List().IsStillUnoccupied(seen))
        {
            return null;
        }

        var seat = _database.FindSeat(seen.Id)!;
        Instance.Note($"has seat {seen.Id} to: {purpose}");
        if (!seat.Row.IsReleased && seat.Row.Claim.Instance == seat.Row.Occupant
            && _database.FindClient(seat.Row.Occupant) is { } former)
        {
            _database.Checks?.CheckEviction(former.Instance, former.HasLock);
        }

        return seat;
    }

    private Seat Assign(SimulatedSeat seat, SeatUse use)
    {
        var claim = new SeatClaim(seat.Row.Claim.Number + 1, User.Instance);
        seat.Row = seat.Row with { Claim = claim, IsReleased = false };
        seat.RenewedAt = _database.Now;
        if (use == SeatUse.Run)
        {
            seat.Row =
                seat.Row with { Occupant = User.Instance, Runs = seat.Row.Runs + 1, Address = "" };
            seat.UsedAt = _database.Now;
            Instance.MoveTo(seat.Disk);
        }

        _database.Checks?.RecordTaking(Instance, seat, use);
        return _database.List().Find(seat.Row.Id)!;
    }

    private Task<bool> RunAsync(Action work, CancellationToken stop) => RunAsync(
        () =>
        {
            work();
            return true;
        },
        stop);

    /// <summary>A connection can also break between a commit and its answer.</summary>
    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            await TravelAsync();
            if (_lockedUntil != TimeSpan.MaxValue)
            {
                (_lockedUntil, _connections) = (TimeSpan.MaxValue, _connections + 1);
            }

            var result = work();
            await (result is SqlStore ? Task.CompletedTask : TravelAsync());
            return result;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task TravelAsync()
    {
        await SimulatedDatabase.TravelAsync(Instance, _dice);
        if (_isClosed)
        {
            throw StoreException.Closed("the shared database");
        }

        _database.ThrowIfUnreachableFrom(Instance);
    }
}
