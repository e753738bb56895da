using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// Message of a session actor to the session actor of its peer. The name is that of the
/// <see cref="GossipMessage"/>, or one of the two below; the body stays encoded, since
/// only the session knows its link's tokens for topics. A lost message ends its session (see
/// <see cref="DeadLetterListener"/>); Akka need not log it, too.
/// </summary>
/// <param name="Name">The manifest, which logs of remote messages show.</param>
/// <param name="Body">A frame of the wire format.</param>
internal sealed record SessionMessage(string Name, OutboundFrame Body)
    : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>Grants more bytes to send: the body is their number, little-endian.</summary>
    public const string WindowUpdate = "WindowUpdate";

    /// <summary>The last message of a session: its connection may be closed.</summary>
    public const string End = "End";

    public static SessionMessage Of(GossipMessage message) =>
        new(MessageCodec.NameOf(message), MessageCodec.Encode(message, null));

    /// <summary>The session that sends it; null for a received one.</summary>
    public PeerLink? Link { get; init; }

    /// <inheritdoc cref="Effect.Transmit.HasShortEnvelope"/>
    public bool HasShortEnvelope { get; init; }

    /// <summary>The connection that it came by; null for one that is sent.</summary>
    public Association? Origin { get; init; }

    /// <summary>
    /// Takes the body of a received message; its bytes count until it is stored or refused.
    /// </summary>
    public ReadOnlyMemory<byte> Take()
    {
        Origin?.Bodies.CountTaken();
        return Body.Join();
    }

    /// <summary>Discards a received message: its bytes count no longer.</summary>
    public void Discard() => Origin?.Window.GiveBack(Signal.Frame.CostOf(Take()));

    public override string ToString() => $"{Name} ({Body.Length} bytes)";
}
