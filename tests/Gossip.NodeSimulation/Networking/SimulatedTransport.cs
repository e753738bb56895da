using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.NodeSimulation;

/// <summary>
/// The node's framing and deadlines over simulated sockets. In place of TLS, the two sides state
/// their DIDs, which also needs both directions and both processes to work.
/// </summary>
internal sealed class SimulatedTransport(
    Network network, Did self, GossipTimeoutOptions times, GossipLimitOptions sizes,
    TimeProvider time) : ITransport
{
    private readonly byte[] _self = Encoding.ASCII.GetBytes(self.ToString());

    public Task<IListener> ListenAsync(string address, CancellationToken stop)
    {
        address = network.ChoosePort(address);
        var listener = new Listener(network, address, new(sizes.HandshakesMax));
        network.Listen(address, socket => _ = AcceptAsync(socket, listener));
        return Task.FromResult<IListener>(listener);
    }

    public Task<IConnection> DialAsync(string address, CancellationToken stop) =>
        ShakeHandsAsync(network.Connect(address), speaksFirst: false, stop);

    private async Task AcceptAsync(SimulatedSocket socket, Listener listener)
    {
        try
        {
            var connection = await ShakeHandsAsync(socket, speaksFirst: true, listener.Closed);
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
        SimulatedSocket socket, bool speaksFirst, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(times.HandshakeTimeout, time);
        using var stopping = stop.Register(timeout.Cancel);
        var peer = new byte[_self.Length];
        try
        {
            if (speaksFirst)
            {
                socket.Write(_self);
            }

            await socket.ReadExactlyAsync(peer, timeout.Token);
            if (!speaksFirst)
            {
                socket.Write(_self);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            await socket.DisposeAsync();
            stop.ThrowIfCancellationRequested();
            throw new TransportException($"{socket.RemoteAddress} does not answer.", e);
        }

        var did = Did.Parse(Encoding.ASCII.GetString(peer));
        return new FramedConnection(
            new(did, socket.RemoteAddress, socket, socket, socket.DisposeAsync),
            times, sizes, time);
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
