using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Transport;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Tells the <see cref="SeatTransport"/> which seats it may dial through the database, and ends
/// those links when they are dead or no longer needed.
/// </summary>
internal sealed class SeatLinks
{
    /// <summary>Each attempt can cost both instances a handshake.</summary>
    public static readonly TimeSpan DirectRetryInterval = TimeSpan.FromSeconds(10);

    private readonly NodeContext _node;
    private readonly SeatTransport _transport;
    private readonly PeerConnections _connections;
    private bool _isLogged;

    public SeatLinks(NodeContext node, SeatTransport transport, PeerConnections connections)
    {
        (_node, _transport, _connections) = (node, transport, connections);
        transport.IsConnectedDirectly = IsConnectedDirectly;

        // Akka.Remote often dials a connection of its own in order to answer on a new one.
        connections.FindDetour = address => transport.Routes.FirstOrDefault(route =>
            route.Key != route.Value.Address && RemoteAddress.IsOf(address, route.Value.Did)
            && route.Value.Address.Equals(
                RemoteAddress.ListenAddressOf(address), StringComparison.OrdinalIgnoreCase)).Key;
    }

    /// <summary>Returns the routes to the seats, which the transport uses from now on.</summary>
    public ImmutableDictionary<string, Seat> Follow(SeatView view)
    {
        var running = view.Occupied
            .Where(seat => seat.Address.Length > 0 && view.List.StateOf(seat) == SeatState.Held)
            .ToList();
        _transport.Routes = FindRoutes(running, view.Own);
        _transport.Links.KeepOpen(isNeeded: !running.TrueForAll(IsConnectedDirectly));
        LogOnce(view);
        return _transport.Routes;
    }

    /// <summary>No reset arrives from a process that has ended, but its lock ends with it.
    /// </summary>
    public Task CloseDeadAsync(SeatView view) => Task.WhenAll(
        from seat in FindLinked(view)
        where !seat.IsLocked || seat.IsReleased
        select _connections.CloseLinksAsync(seat.Did, "its instance has left the database"));

    /// <summary>Closes the links to seats that answer directly, so that they are dialed again.
    /// </summary>
    public Task MoveToDirectRoutesAsync(SeatView view, CancellationToken stop) =>
        Task.WhenAll(FindLinked(view).ToList().Select(async seat =>
        {
            if (await _transport.CanDialDirectlyAsync(seat, stop).ConfigureAwait(false))
            {
                await _connections.CloseLinksAsync(seat.Did, "a direct connection is possible")
                    .ConfigureAwait(false);
            }
        }));

    private IEnumerable<Seat> FindLinked(SeatView view) =>
        view.List.Seats.Where(seat => _connections.IsLinked(seat.Did));

    private bool IsConnectedDirectly(Seat seat) =>
        _connections.Seats.Contains(seat.Claim) && !_connections.IsLinked(seat.Did);

    /// <summary>
    /// A seat is dialed under its own address if no other has it. One that does not listen dials
    /// this instance, and of two such seats only the later one dials. Akka.Remote cannot answer on
    /// a connection while it recovers from the failure of its own, so they would fail in turns.
    /// </summary>
    private ImmutableDictionary<string, Seat> FindRoutes(List<Seat> running, Seat ownSeat)
    {
        var own = _node.Self.ListenAddress;
        var uses = running.Select(seat => seat.Address).Append(own).CountBy(address => address)
            .ToDictionary();
        return running
            .Where(seat => seat.Listens || (own.Length == 0 && seat.Id < ownSeat.Id))
            .DistinctBy(seat => seat.Occupant)
            .ToImmutableDictionary(seat => seat.Listens && uses[seat.Address] == 1
                ? seat.Address
                : LinkAddress.Of(seat.Occupant));
    }

    private void LogOnce(SeatView view)
    {
        if (!_isLogged && FindLinked(view).FirstOrDefault() is { } seat)
        {
            _isLogged = true;
            _node.Logger.SeatLinked(seat.Id);
        }
    }
}
