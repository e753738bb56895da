using System.IO.Pipelines;
using System.Net;
using Gossip.Mqtt.Transport;

namespace Gossip.NodeSimulation.Mqtt;

/// <summary>Gives a listener the connections of the simulated network, as Kestrel would.</summary>
internal sealed class SimulatedEndpoints(
    Network network, Instance instance, Func<ClientLink, Task> serve) : IEndpoints
{
    /// <summary>Connections that are left after this time are aborted.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly List<(SimulatedSocket Socket, Task Served)> _connections = [];

    public static string AddressOf(Machine machine) => $"{machine.Host}:1883";

    public Task<string[]> StartAsync(CancellationToken stop)
    {
        var address = AddressOf(instance.Machine);
        network.Listen(address, socket => _connections.Add((socket, ServeAsync(socket))));
        return Task.FromResult<string[]>([$"mqtt://{address}"]);
    }

    public void StopAccepting() => network.StopListening(AddressOf(instance.Machine));

    public async ValueTask DisposeAsync()
    {
        StopAccepting();
        try
        {
            await Task.WhenAll(_connections.Select(connection => connection.Served))
                .WaitAsync(StopTimeout, instance.Process.Clock);
        }
        catch (TimeoutException)
        {
            _connections.ForEach(connection => connection.Socket.Dispose());
        }
    }

    private async Task ServeAsync(SimulatedSocket socket)
    {
        var (input, output) = (new Input(), new Pipe());
        var receiving = input.ReceiveAsync(socket);
        var sending = output.Reader.CopyToAsync(socket);
        await serve(new(input.Pipe.Reader, output.Writer)
        {
            RemoteEndPoint = IPEndPoint.Parse(socket.RemoteAddress),
            Arrivals = input,
        });
        await output.Writer.CompleteAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await socket.DisposeAsync();
        await receiving;
    }

    /// <summary>Reads ahead, so that the listener can tell that a client has left.</summary>
    private sealed class Input : IArrivals
    {
        public Pipe Pipe { get; } = new();

        public bool HasEnded { get; private set; }

        /// <summary>Every simulated client sends its CONNECT at once.</summary>
        public bool HasBegun => true;

        /// <summary>Bytes move from the socket to the pipe in no time.</summary>
        public bool HasUnread => false;

        public async Task ReceiveAsync(SimulatedSocket socket)
        {
            await socket.CopyToAsync(Pipe.Writer)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            HasEnded = true;
            await Pipe.Writer.CompleteAsync();
        }
    }
}
