using Gossip.Actors;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.NodeSimulation;

/// <summary>The node's framing and deadlines over simulated sockets.</summary>
internal sealed class SimulatedTransport(
    Network network, Did self, GossipTimeoutOptions times, GossipLimitOptions sizes,
    TimeProvider time) : ITransport
{
    private readonly SimulatedTls _tls = new(self);

    public Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        address = network.ChoosePort(address);
        var listener = new Listener(network, address, new(sizes.HandshakesMax));
        network.Listen(address, socket => _ = AcceptAsync(socket, listener));
        return Task.FromResult<IListener>(listener);
    }

    public Task<IConnection> DialAsync(string address, CancellationToken stop) =>
        ShakeHandsAsync(network.Connect(address), isDialing: true, stop);

    private async Task AcceptAsync(SimulatedSocket socket, Listener listener)
    {
        try
        {
            var connection = await ShakeHandsAsync(socket, isDialing: false, listener.Closed);
            if (!listener.Ready.TryAdd(connection))
            {
                await connection.DisposeAsync();
            }
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            // The dialer reports a failed handshake.
        }
    }

    private async Task<IConnection> ShakeHandsAsync(
        SimulatedSocket socket, bool isDialing, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(times.HandshakeTimeout, time);
        using var stopping = stop.Register(timeout.Cancel);
        try
        {
            var carried = new CarriedStream(socket, _ => Task.CompletedTask);
            var secured =
                await _tls.HandshakeAsync(carried, socket.RemoteAddress, isDialing, timeout.Token);
            return new FramedConnection(secured, times, sizes, time);
        }
        catch (OperationCanceledException e) when (!stop.IsCancellationRequested)
        {
            throw SimulatedTls.Unanswered(socket.RemoteAddress, e);
        }
    }

    private sealed class Listener(Network network, string address, AcceptQueue ready) : IListener
    {
        private readonly CancellationTokenSource _closed = new();

        public string Address => address;

        public AcceptQueue Ready => ready;

        public CancellationToken Closed => _closed.Token;

        public Task<IConnection> AcceptAsync(CancellationToken stop) => ready.TakeAsync(stop);

        public ValueTask DisposeAsync()
        {
            network.StopListening(address);
            _closed.Cancel();
            return ready.DisposeAsync();
        }
    }
}
