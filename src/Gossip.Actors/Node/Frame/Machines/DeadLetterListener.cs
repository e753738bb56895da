using Akka.Actor;
using Akka.Event;

namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>
/// Handles messages that reached no actor or a full mailbox: fails calls, returns received bytes,
/// and ends a session whose message could not be sent.
/// </summary>
internal sealed class DeadLetterListener : ReceiveActor
{
    public DeadLetterListener(UndeliverableSignals undeliverable)
    {
        Receive<AllDeadLetters>(letter => letter.Message is Signal,
            letter => undeliverable.Handle((Signal)letter.Message));
        Receive<AllDeadLetters>(letter => letter.Message is SessionMessage, letter =>
        {
            var message = (SessionMessage)letter.Message;
            message.Discard();
            message.Link?.OnConnectionLost("the connection was closed");
            message.Link?.Release();
        });
        Receive<AllDeadLetters>(_ => { });
    }

    protected override void PreStart() =>
        Context.System.EventStream.Subscribe(Self, typeof(AllDeadLetters));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);
}
