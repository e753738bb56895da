namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Takes the place of a session when the identity that the connection proved is barred: sends a
/// goodbye with the reason, and ignores what arrives.
/// </summary>
internal sealed class RejectedSession(Link link, Did proven, string? dialedAddress, string reason)
    : IStateMachine
{
    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                Close(outbox);
                break;
            case Signal.Frame frame:
                outbox.Add(new Effect.Credit(link, frame.Cost));
                break;
            case Signal.Send or Signal.TopicCarried or Signal.LinkClosed or Signal.LivenessDue
                or Signal.FramePart or Signal.ForeignFrame or Signal.ResendState
                or Signal.LatestChanged or Signal.Stopping:
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    private void Close(Outbox outbox)
    {
        outbox.Refuse(RefusalCode.PeerBanned, $"{proven.Tail}: {reason}");
        var goodbye = new GossipMessage.Goodbye(GoodbyeCode.Banned, reason);
        outbox.Add(Effect.Transmit.Of(link, goodbye, MessageCodec.Encode(goodbye, null)));
        if (dialedAddress is not null)
        {
            outbox.Tell(new Signal.DialFailed(dialedAddress, GoodbyeCode.Banned, reason)
            {
                Answered = proven,
            });
        }

        outbox.Add(new Effect.Hangup(link, reason));
    }
}
