using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Registry;

/// <summary>
/// The seats of one network in a shared database, as one instance of an application uses them. It
/// only stores: <see cref="SeatList"/> and <see cref="SeatView"/> have the rules. Every method can
/// throw a <see cref="StoreException"/>. Thread-safe.
/// </summary>
internal interface ISeatRegistry : IAsyncDisposable
{
    /// <summary>Creates the list if it does not exist, and returns the member secret.</summary>
    Task<byte[]> OpenAsync(CancellationToken stop);

    Task<SeatList> ListAsync(CancellationToken stop);

    /// <summary>Renews and describes the seat of this instance.</summary>
    /// <returns>Whether the connection was interrupted since the last renewal.</returns>
    Task<bool> RenewAsync(SeatRenewal renewal, CancellationToken stop);

    /// <summary>Adds a seat, in which this instance then runs.</summary>
    Task<Seat> CreateAsync(Did did, string key, CancellationToken stop);

    /// <summary>
    /// Takes an unoccupied seat, after which its former holder can commit nothing. Returns null if
    /// the seat has been taken or renewed meanwhile.
    /// </summary>
    Task<Seat?> TryTakeAsync(Seat seen, SeatUse use, CancellationToken stop);

    Task ReleaseAsync(Seat taken, CancellationToken stop);

    /// <summary>Deletes an unoccupied seat. Returns false if it has been taken meanwhile.</summary>
    Task<bool> TryDeleteAsync(Seat seen, CancellationToken stop);

    /// <summary>Returns the private key of a seat as PEM, or null if it was deleted.</summary>
    Task<string?> ReadKeyAsync(Seat seat, CancellationToken stop);

    Task<SharedStore> OpenStoreAsync(Seat own, CancellationToken stop);

    /// <summary>Changes the notes of the application's <see cref="OutsideContacts"/>, and returns
    /// all of them.</summary>
    Task<ImmutableArray<string>> ChangeNotesAsync(NoteChanges changes, CancellationToken stop);

    /// <inheritdoc cref="PacketChannelOpener"/>
    Task<IPacketChannel> OpenChannelAsync(Action<byte[]> received);
}

/// <summary>Why an instance takes a seat.</summary>
internal enum SeatUse
{
    Run,

    /// <summary>To change the rows of a vacant seat, whose last occupant must not continue.
    /// </summary>
    Borrow,
}

/// <summary>Names the instance that uses a registry.</summary>
/// <param name="Network">Only the seats of this network are seen.</param>
/// <param name="Application">The name under which the instance runs.</param>
/// <param name="Instance">Its random id.</param>
/// <param name="Copies">Null if it has no environment.</param>
internal sealed record SeatUser(
    string Network, string Application, long Instance, CopyGuard? Copies = null)
{
    /// <inheritdoc cref="SharedSeat.RegionOf"/>
    public Func<TopicName, string?> RegionOf { get; init; } = _ => "";

    /// <inheritdoc cref="SharedSeat.Region"/>
    public string Region { get; init; } = "";

    public SharedSeat Describe(Seat seat) => new(seat.Id, seat.Did, Network, RegionOf)
    {
        Application = seat.Application,
        Region = Region,
        Format = Seat.OneStoreFormat,
    };
}

/// <param name="Own">The seat in which the instance runs.</param>
/// <param name="Address">See <see cref="Seat.Address"/>.</param>
/// <param name="TopicsVersion">See <see cref="Seat.TopicsVersion"/>.</param>
internal sealed record SeatRenewal(Seat Own, string Address, long TopicsVersion);
