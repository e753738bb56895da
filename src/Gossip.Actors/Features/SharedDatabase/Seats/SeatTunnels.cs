using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Tunnels;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Tells the <see cref="SeatTransport"/> which seats it may dial through the database, and ends
/// those tunnels when they are dead or no longer needed.
/// </summary>
internal sealed class SeatTunnels(
    NodeContext node, SeatTransport transport, PeerConnections connections)
{
    /// <summary>Each attempt can cost both instances a handshake.</summary>
    public static readonly TimeSpan DirectRetryInterval = TimeSpan.FromSeconds(10);

    private bool _isLogged;

    /// <summary>Returns the routes to the seats, which the transport uses from now on.</summary>
    public ImmutableDictionary<string, Seat> Follow(SeatView view)
    {
        var running = view.Occupied
            .Where(seat => seat.Address.Length > 0 && view.List.StateOf(seat) == SeatState.Held)
            .ToList();
        var routes = FindRoutes(running, view.Own);
        transport.Follow(routes, connections);
        transport.Tunnels.KeepOpen(isNeeded: !running.TrueForAll(connections.ReachDirectly));
        LogOnce(view);
        return routes;
    }

    /// <summary>No reset arrives from a process that has ended, but its lock ends with it.
    /// </summary>
    public Task CloseDeadAsync(SeatView view) => Task.WhenAll(
        from seat in FindTunneled(view)
        where !seat.IsLocked || seat.IsReleased
        select connections.CloseTunnelsAsync(seat.Did, "its instance has left the database"));

    /// <summary>Closes the tunnels to seats that answer directly, so that they are dialed again.
    /// </summary>
    public Task MoveToDirectRoutesAsync(SeatView view, CancellationToken stop) =>
        Task.WhenAll(FindTunneled(view).ToList().Select(async seat =>
        {
            if (await transport.CanDialDirectlyAsync(seat, stop).ConfigureAwait(false))
            {
                await connections.CloseTunnelsAsync(seat.Did, "a direct connection is possible")
                    .ConfigureAwait(false);
            }
        }));

    private IEnumerable<Seat> FindTunneled(SeatView view) =>
        view.List.Seats.Where(seat => connections.HasTunnel(seat.Did));

    /// <summary>
    /// A seat is dialed under its own address if no other has it. One that does not listen dials
    /// this instance, and of two such seats only the later one dials. Akka.Remote cannot answer on
    /// a connection while it recovers from the failure of its own, so they would fail in turns.
    /// </summary>
    private ImmutableDictionary<string, Seat> FindRoutes(List<Seat> running, Seat ownSeat)
    {
        var own = node.Self.ListenAddress;
        var uses = running.Select(seat => seat.Address).Append(own).CountBy(address => address)
            .ToDictionary();
        return running
            .Where(seat => seat.Listens || (own.Length == 0 && seat.Id < ownSeat.Id))
            .DistinctBy(seat => seat.Occupant)
            .ToImmutableDictionary(seat => seat.Listens && uses[seat.Address] == 1
                ? seat.Address
                : TunnelAddress.Of(seat.Occupant));
    }

    private void LogOnce(SeatView view)
    {
        if (!_isLogged && FindTunneled(view).FirstOrDefault() is { } seat)
        {
            _isLogged = true;
            node.Logger.SeatLinked(seat.Id);
        }
    }
}
