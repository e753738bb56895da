using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Tunnels;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// Makes the node's peers follow the seats: it dials the occupied ones, forgets the vacant and
/// frozen ones, and disconnects an instance that has lost its seat.
/// </summary>
internal sealed class SeatPeers(
    NodeContext node, PeerAdministration peers, PeerConnections connections, SeatTunnels? tunnels)
{
    private HashSet<string> _dialed = [];
    private HashSet<(long Seat, long Occupant)> _forgotten = [];
    private HashSet<SeatClaim> _named = [];

    /// <summary>When the database last failed, which also keeps its tunnels from opening.</summary>
    private TimeSpan _outageAt;

    private string OwnAddress =>
        node.Self.ListenAddress is { Length: > 0 } address ? address : "not listening";

    /// <summary>Null if the tunnel through the database is turned off.</summary>
    public SeatTunnels? Tunnels => tunnels;

    public async Task FollowAsync(SeatView view)
    {
        _outageAt = node.Outage.IsActive ? view.AsOf : _outageAt;

        // A dead peer takes a second to close, after which the view may be wrong about the next.
        await Task.WhenAll(
                connections.CloseSupersededAsync(view.List),
                tunnels?.CloseDeadAsync(view) ?? Task.CompletedTask)
            .ConfigureAwait(false);
        var routes = tunnels?.Follow(view) ?? [];
        DialOccupied(view, routes);
        NameHolders(view, routes);
        ForgetAway(view);
    }

    public IEnumerable<NodeProblem> FindProblems(SeatView view) =>
        from seat in view.Occupied
        where view.Unreached.ContainsKey(seat.Claim)
        let since = new[] { view.Unreached[seat.Claim].Since, _outageAt }.Max()
        where view.AsOf - since > node.Options.Times.PartitionThreshold
        select new NodeProblem(
            NodeProblemCodes.SeatUnreachable,
            $"The instance in seat {seat.Id} ({seat.Address}) uses the "
            + $"database, but has no connection with this one ({OwnAddress}), "
            + "so each gets the other's messages only when it catches up.",
            "Allow connections between these addresses, or set listen and advertise to addresses "
            + "that the instances can reach. Or turn database-link on in both, so that they "
            + "connect through the database.")
        {
            Subject = $"seat {seat.Id}",
        };

    private void DialOccupied(SeatView view, ImmutableDictionary<string, Seat> routes)
    {
        var addresses = view.Occupied.ExceptBy(routes.Values.Select(s => s.Id), s => s.Id)
            .Select(seat => KeyValuePair.Create(seat.Address, seat))
            .Concat(routes.OrderBy(route => route.Key, StringComparer.Ordinal))
            .Where(route => HostAndPort.TryParse(route.Key) is not null).ToList();
        HashSet<string> dialed = [.. addresses.Select(route => route.Key)];
        _dialed.Except(dialed).ToList().ForEach(address => peers.Vanish(address, this));

        // The peer book drops the address of a peer that seems to be gone, for example because
        // another instance has the same private address. Here, only the list of seats decides.
        addresses.FindAll(route => !_dialed.Contains(route.Key) || !view.IsConnected(route.Value))
            .ForEach(route => peers.Discover(route.Key, this));
        _dialed = dialed;
    }

    /// <summary>
    /// If only the peer can dial, its address never answers. Unless it is known whose address that
    /// is, it is dialed forever, and listed beside the peer's connection.
    /// </summary>
    private void NameHolders(SeatView view, ImmutableDictionary<string, Seat> routes)
    {
        var met = view.Occupied.Where(seat => view.IsConnected(seat)
            && routes.ContainsKey(seat.Address) && peers.IsConnected(seat.Address)).ToList();
        met.FindAll(seat => !_named.Contains(seat.Claim))
            .ForEach(seat => peers.Discover(seat.Address, this, seat.Did));
        _named = [.. met.Select(seat => seat.Claim)];
    }

    private void ForgetAway(SeatView view)
    {
        var away = view.Away.ToDictionary(seat => (seat.Id, seat.Occupant), seat => seat.Did);
        away.Keys.Except(_forgotten).ToList().ForEach(key => peers.Forget(away[key]));
        _forgotten = [.. away.Keys];
    }
}
