using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Actors.Wire;

namespace Gossip.Actors.Remoting;

/// <summary>
/// Recognizes and refuses a node of the first release (commit 228347b). That release has no
/// <see cref="Greeting"/>: its first frame is already a message of the session, so the two sides
/// never compare the versions in their hellos.
/// </summary>
internal static class FirstRelease
{
    /// <summary>What is wrong with such a peer and what to do, to follow the peer's name.</summary>
    public const string Advice = "runs the first release of Gossip (commit 228347b), which cannot "
        + "replicate with this version. Upgrade that node.";

    private static readonly GossipLimitOptions Sizes = new();

    private static readonly GossipMessage.Goodbye Goodbye = new(
        GoodbyeCode.WrongVersion,
        "the peer runs a later release of Gossip, which cannot replicate with this one. "
        + "Upgrade this node.");

    /// <summary>
    /// Returns whether the first frame of a connection comes from that release. It begins with a
    /// hello, or with a goodbye if it has banned this node or has no free connection.
    /// </summary>
    public static bool BeginsWith(ReadOnlyMemory<byte> frame) =>
        MessageCodec.Decode(frame, null, Sizes) is DecodeResult.Read
        {
            Message: GossipMessage.Hello or GossipMessage.Goodbye { Code: not GoodbyeCode.None },
        };

    /// <summary>Creates the exception that ends a connection with such a peer.</summary>
    public static TransportException Refusal(IConnection connection) =>
        new($"{connection.RemoteAddress} {Advice}") { IsFirstRelease = true };

    /// <summary>
    /// Tells the peer why it is refused, in a message that it understands. This works only as the
    /// first frame that it receives.
    /// </summary>
    public static async Task SayGoodbyeAsync(IConnection connection, CancellationToken stop)
    {
        try
        {
            await connection.SendAsync([MessageCodec.Encode(Goodbye, null)], stop)
                .ConfigureAwait(false);

            // The peer logs the reason only if it closes the connection before this side does.
            await connection.ReceiveAsync(stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or OperationCanceledException)
        {
            // The peer is refused whether or not it has read the reason.
        }
    }
}
