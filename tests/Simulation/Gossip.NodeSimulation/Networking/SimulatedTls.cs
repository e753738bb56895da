using System.Text;
using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.NodeSimulation;

/// <summary>
/// In place of TLS, the two sides state their DIDs, which also needs both directions and both
/// processes to work.
/// </summary>
internal sealed class SimulatedTls(Did self) : ITunnelSecurity
{
    private readonly byte[] _self = Encoding.ASCII.GetBytes(self.ToString());

    public async Task<DuplexStream> HandshakeAsync(
        CarriedStream stream, string remote, bool isDialing, CancellationToken stop)
    {
        var (bytes, peer) = (stream.Stream, new byte[_self.Length]);
        try
        {
            if (!isDialing)
            {
                await bytes.WriteAsync(_self, stop);
            }

            await bytes.ReadExactlyAsync(peer, stop);
            if (isDialing)
            {
                await bytes.WriteAsync(_self, stop);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            await bytes.DisposeAsync();
            stop.ThrowIfCancellationRequested();
            throw Unanswered(remote, e);
        }

        return new(Did.Parse(Encoding.ASCII.GetString(peer)), remote, bytes, bytes, CloseAsync);

        async ValueTask CloseAsync()
        {
            await stream.EndWritingAsync(CancellationToken.None);
            await bytes.DisposeAsync();
        }
    }

    public static TransportException Unanswered(string remote, Exception cause) =>
        new($"{remote} does not answer.", cause);
}
