using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;

namespace Gossip.Actors.Runtime;

/// <summary>
/// One session with a peer, <c>/user/gossip/sessions/…</c>: receives the messages of the peer's
/// session actor, over one connection. It ends with that, and is not restarted after a fault.
/// </summary>
internal sealed class SessionActor : MachineActor
{
    private readonly PeerLink _link;
    private readonly TimeSpan _writeTimeout;
    private readonly FirstMessage? _first;
    private bool _isEndedByPeer;
    private bool _isOver;

    public SessionActor(SessionSupervisor.Open open, FirstMessage? first, EffectRunner node)
        : base(new MachineId.Session(open.Link.Id), node)
    {
        (_link, StateMachine, _first) = (open.Link, open.StateMachine, first);
        _writeTimeout = node.ConnectionTable.WriteTimeout;
    }

    public static Props Of(SessionSupervisor.Open open, FirstMessage? first, EffectRunner node) =>
        Props.Create(() => new SessionActor(open, first, node)).WithMailbox(SignalMailbox.Path);

    protected override void PreStart()
    {
        _link.Open(Ref);
        Node.Router.Add(Id, Ref, Queue);
        Take(new Signal.Started());
        foreach (var fact in Node.FactsFor(Id))
        {
            Take(fact);
        }

        // After this side's hello, so that the answer to it cannot overtake the peer's own.
        if (_first is var (message, sender))
        {
            Hear(message, sender);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SessionMessage told:
                Hear(told, Sender);
                break;
            case Stalled(var due) when _link.IsStalled
                && !LocalHealth.WasHeldUp(due, Node.Clock.Now.Elapsed):
                Node.Reports.Refuse(
                    RefusalCode.QueueFull, $"{_link.RemoteAddress} takes nothing");
                _link.Hangup($"the peer took nothing for {_writeTimeout}");
                break;
            case Stalled:
                break;
            case Signal.LivenessDue due:
                base.OnReceive(due with { IsPeerWaiting = _link.ReceivedBytes > 0 });
                break;
            default:
                base.OnReceive(message);
                if (message is Signal.Send { Message: GossipMessage.PullResponse })
                {
                    _link.Pages.End();
                }

                break;
        }

        if (message is Signal.LinkClosed)
        {
            _isOver = true;
            Context.Stop(Self);
        }
        else if (_link.IsStalled)
        {
            LimitWait(Node.Clock.Now.Elapsed);
        }
        else
        {
            Timers.Cancel(nameof(Stalled));
        }
    }

    protected override void PostStop()
    {
        base.PostStop();
        Node.Router.Remove(Id);
        if (!_isOver)
        {
            // The session failed, or the node stops without closing it.
            Node.Router.Tell(new Signal.PeerDown(_link.Id, "a fault on this side"));
        }

        _link.Close(_isEndedByPeer);
        Node.ConnectionTable.Remove(_link);
    }

    /// <summary>Performs <see cref="Effect.ExtendSendDeadlines"/>.</summary>
    public void ExtendSendDeadlines()
    {
        if (_link.ExtendWriteDeadline())
        {
            Timers.Cancel(nameof(Stalled));
        }
    }

    private void Hear(SessionMessage message, IActorRef sender)
    {
        if (!_link.Accepts(message, sender))
        {
            message.Discard();
            Node.Reports.Refuse(
                RefusalCode.IdentityWrong, $"{_link.Id}: {message.Name} of another session");
            return;
        }

        switch (message.Name)
        {
            case SessionMessage.WindowUpdate:
                message.Discard();
                if (_link.Extend(message.Body.Join()))
                {
                    Timers.Cancel(nameof(Stalled)); // The peer is slow, and not gone.
                }

                break;
            case SessionMessage.End:
                message.Discard();
                _isEndedByPeer = true;
                _link.Hangup("the peer closed the connection");
                break;
            default:
                var frame = new Signal.Frame(_link.Id, message.Take());
                _link.Owe(frame.Cost);
                Take(frame);
                break;
        }
    }

    /// <summary>Bounds the time for which messages wait for the peer's window.</summary>
    private void LimitWait(TimeSpan now)
    {
        if (_link.DropOverdue(now) is > 0 and var dropped)
        {
            Node.Reports.CountDropped(_link, SendPriority.Own, dropped);
        }

        if (!Timers.IsTimerActive(nameof(Stalled)))
        {
            var stalled = new Stalled(now + _writeTimeout);
            Timers.StartSingleTimer(nameof(Stalled), stalled, _writeTimeout);
        }
    }

    /// <summary>The message with which the peer began an accepted session.</summary>
    public sealed record FirstMessage(SessionMessage Message, IActorRef Sender);

    /// <summary>Signals that messages waited too long for the peer's window.</summary>
    private sealed record Stalled(TimeSpan Due);
}
