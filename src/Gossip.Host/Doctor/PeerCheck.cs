using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Actors.Wire;
using Gossip.Host.Contracts;

namespace Gossip.Host.Doctor;

/// <summary>
/// Checks whether the program at a bootstrap address is a node, and not one of the first
/// release. It connects with a temporary key and only reads, so nobody is penalized.
/// </summary>
internal static class PeerCheck
{
    public static async Task<Finding> RunAsync(
        string address, GossipOptions options, TimeProvider time, CancellationToken stop)
    {
        using var keys = P256Signer.Generate();
        var times = options.Times with { IdleTimeout = options.Times.HandshakeTimeout };
        var transport = new TcpTransport(keys, times, options.Sizes, time)
        {
            UsesWebSocket = options.Transport == TransportKind.WebSocket,
        };
        try
        {
            await using var connection = await transport.DialAsync(address, stop);
            return await connection.ReceiveAsync(stop) switch
            {
                null => Warning($"{address} closed the connection before the handshake."),
                { } frame when IsOfFirstRelease(frame, options) => Warning(
                    $"{address} runs the first release of Gossip (commit 228347b), which cannot "
                    + "replicate with this version. Upgrade that node."),
                _ => new("bootstrap", FindingLevel.Ok, $"{address} is reachable."),
            };
        }
        catch (TransportException e)
        {
            return Warning(e.Message);
        }
    }

    /// <summary>Only that release begins with a hello or a goodbye. Others greet first.</summary>
    private static bool IsOfFirstRelease(ReadOnlyMemory<byte> frame, GossipOptions options) =>
        MessageCodec.Decode(frame, null, options.Sizes) is DecodeResult.Read
        {
            Message: GossipMessage.Hello or GossipMessage.Goodbye { Code: not GoodbyeCode.None },
        };

    private static Finding Warning(string text) => new("bootstrap", FindingLevel.Warning, text);
}
