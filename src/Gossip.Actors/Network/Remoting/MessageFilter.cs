using System.Text;
using AkkaAddress = Akka.Actor.Address;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Decides which protocol data units of a peer Akka.Remote may see. Every peer may send session
/// messages to session actors, in its own name. Members may use the rest of Akka.Remote, too.
/// Everything else is dropped before it is deserialized.
/// </summary>
internal sealed class MessageFilter(AkkaAddress self, AkkaAddress peer, bool isMember)
{
    private readonly byte[] _sessions =
        PathAt(self, $"user/{ActorPaths.Node}/{ActorPaths.Sessions}/");

    private readonly byte[] _ownPaths = PathAt(peer, "");

    private bool _isAssociated;

    /// <summary>Whether other actors than sessions use the connection.</summary>
    public bool IsShared { get; private set; }

    /// <exception cref="FormatException">
    /// The peer claims another node's address, or does not begin with associating.
    /// </exception>
    public bool Allows(RemotePdu pdu)
    {
        if (!_isAssociated)
        {
            return _isAssociated = peer.Equals(pdu.Origin)
                ? true
                : throw new FormatException($"{peer} claims to be {pdu.Origin}.");
        }

        switch (pdu.Kind)
        {
            case RemotePduKind.Heartbeat or RemotePduKind.Disassociate:
                return true;
            case RemotePduKind.Envelope when IsToSession(pdu.Recipient.Span):
                return pdu is { IsSessionMessage: true, IsReliable: false }
                    && (isMember || !pdu.Acknowledges)
                    && pdu.Sender.Span.StartsWith(_ownPaths);
            case RemotePduKind.Envelope or RemotePduKind.Acknowledgement:
                IsShared |= isMember;
                return isMember && !pdu.IsSessionMessage;
            default:
                return false;
        }
    }

    /// <summary>
    /// Whether a path names a direct child of the sessions' parent. Others are refused, since Akka
    /// follows "..", and takes an empty name for the parent itself.
    /// </summary>
    private bool IsToSession(ReadOnlySpan<byte> recipient) =>
        recipient.StartsWith(_sessions)
        && recipient[_sessions.Length..] is [var first, ..] name
        && char.IsAsciiLetterOrDigit((char)first)
        && !name.Contains((byte)'/');

    private static byte[] PathAt(AkkaAddress node, string path) => Encoding.UTF8.GetBytes(
        $"akka.{RemoteAddress.Scheme}://{node.System}@{node.Host}:{node.Port}/{path}");
}
