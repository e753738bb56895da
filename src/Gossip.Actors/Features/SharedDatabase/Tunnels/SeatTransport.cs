using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.Actors.Features.SharedDatabase.Tunnels;

/// <summary>
/// The transport of an instance in a seat. It dials another seat directly, and through the database
/// if neither side gets through soon. All other addresses are only dialed directly.
/// </summary>
internal sealed class SeatTransport(ITransport direct, TunnelTransport tunnels, TimeProvider time)
    : ITransport, ITunnelingTransport
{
    /// <summary>The peer sees this instance's seat within a second, and then dials it.</summary>
    private static readonly TimeSpan WaitForPeer = TimeSpan.FromSeconds(1.5);

    /// <summary>A first handshake on a busy machine can take this long.</summary>
    private static readonly TimeSpan WaitForDial = TimeSpan.FromSeconds(3);

    /// <summary>When a wait for the direct route to an instance has last ended in vain.</summary>
    private readonly ConcurrentDictionary<long, long> _waitedAt = new();

    private ImmutableDictionary<string, Seat> _routes = [];
    private PeerConnections? _connections;

    public TunnelTransport Tunnels => tunnels;

    public IEnumerable<KeyValuePair<string, long>> Counters =>
        direct.Counters.Concat(tunnels.Counters);

    public Task<IListener> ListenAsync(string address, CancellationToken stop) =>
        direct.ListenAsync(address, stop);

    public Task<IConnection> DialAsync(string address, CancellationToken stop) =>
        _routes.TryGetValue(address, out var seat)
            ? DialSeatAsync(seat, stop)
            : direct.DialAsync(address, stop);

    /// <summary>Sets the running seats that this instance dials.</summary>
    /// <param name="routes">The seats, by the addresses that this instance uses.</param>
    /// <param name="connections">They show whether a seat has dialed this instance.</param>
    public void Follow(ImmutableDictionary<string, Seat> routes, PeerConnections connections) =>
        (_connections, _routes) = (connections, routes);

    public bool IsTunnel(string address) => TunnelAddress.TryParse(address) is not null;

    // Akka.Remote often dials a connection of its own in order to answer on a new one.
    public string? FindDetour(Akka.Actor.Address node) => _routes.FirstOrDefault(route =>
        route.Key != route.Value.Address && RemoteAddress.IsOf(node, route.Value.Did)
        && route.Value.Address.Equals(
            RemoteAddress.ListenAddressOf(node), StringComparison.OrdinalIgnoreCase)).Key;

    /// <summary>
    /// Returns whether a seat's instance answers at its own address, and soon enough. A slower
    /// route would lose against a new tunnel after each move.
    /// </summary>
    public async Task<bool> CanDialDirectlyAsync(Seat seat, CancellationToken stop)
    {
        var began = time.GetTimestamp();
        try
        {
            var connection = await DialDirectlyAsync(seat, stop).ConfigureAwait(false);
            var isPrompt = time.GetElapsedTime(began) < WaitForPeer;
            await connection.DisposeAsync().ConfigureAwait(false);
            return isPrompt;
        }
        catch (TransportException)
        {
            return false;
        }
    }

    private static async Task DiscardAsync(Task<IConnection> dial)
    {
        await dial.IgnoreFailureAsync().ConfigureAwait(false);
        if (dial.IsCompletedSuccessfully)
        {
            await dial.Result.DisposeAsync().ConfigureAwait(false);
        }
    }

    private bool IsConnectedDirectly(Seat seat) => _connections?.ReachDirectly(seat) == true;

    private async Task<IConnection> DialSeatAsync(Seat seat, CancellationToken stop)
    {
        var dial = DialDirectlyAsync(seat, stop);
        if (seat.Listens && !HasJustWaitedFor(seat))
        {
            await WaitForDirectRouteAsync(seat, dial, stop).ConfigureAwait(false);
            if (!dial.IsCompletedSuccessfully && !IsConnectedDirectly(seat))
            {
                _waitedAt[seat.Occupant] = time.GetTimestamp();
            }
        }

        if (dial.IsCompletedSuccessfully || IsConnectedDirectly(seat))
        {
            return await dial.ConfigureAwait(false);
        }

        var tunnel = tunnels.DialAsync(TunnelAddress.Of(seat.Occupant), stop);
        var first = await Task.WhenAny(dial, tunnel).ConfigureAwait(false);
        var second = first == dial ? tunnel : dial;
        if (first.IsCompletedSuccessfully)
        {
            _ = DiscardAsync(second);
            return await first.ConfigureAwait(false);
        }

        // Reading the failure keeps it from being reported as unobserved.
        var other = first.Exception?.InnerException;
        try
        {
            return await second.ConfigureAwait(false);
        }
        catch (TransportException e) when (other is not null)
        {
            throw new TransportException($"{other.Message} {e.Message}", e);
        }
    }

    /// <summary>
    /// Akka.Remote often dials a connection of its own in order to answer on a new one. A second
    /// wait would double the time without a connection.
    /// </summary>
    private bool HasJustWaitedFor(Seat seat)
    {
        foreach (var old in _waitedAt.Where(wait => time.GetElapsedTime(wait.Value) > WaitForPeer))
        {
            _waitedAt.TryRemove(old);
        }

        return _waitedAt.ContainsKey(seat.Occupant);
    }

    private async Task WaitForDirectRouteAsync(Seat seat, Task dial, CancellationToken stop)
    {
        var began = time.GetTimestamp();
        await dial.WaitAsync(WaitForDial, time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var rest = WaitForPeer - time.GetElapsedTime(began);
        if (!dial.IsCompletedSuccessfully && rest > TimeSpan.Zero && !IsConnectedDirectly(seat))
        {
            await Task.Delay(rest, time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Instances in separate networks can have the same private address.</summary>
    private async Task<IConnection> DialDirectlyAsync(Seat seat, CancellationToken stop)
    {
        if (!seat.Listens)
        {
            throw new TransportException($"The instance in seat {seat.Id} does not listen.");
        }

        var connection = await direct.DialAsync(seat.Address, stop).ConfigureAwait(false);
        if (connection.Peer != seat.Did)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw new TransportException(
                $"Another node than that of seat {seat.Id} answers at {seat.Address}.");
        }

        return connection;
    }
}
