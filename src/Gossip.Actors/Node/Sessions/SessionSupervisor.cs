using Akka.Actor;

namespace Gossip.Actors.Node.Sessions;

/// <summary>
/// The parent of all sessions, <c>/user/gossip/sessions</c>. A peer sends its first message to the
/// child <c>accept</c>, the only name it knows, and is answered by a new session. A session that
/// fails ends; its peer connects again.
/// </summary>
internal sealed class SessionSupervisor : ReceiveActor
{
    private readonly ConnectionTable _connections;
    private readonly Func<NewSession, SessionActor.FirstMessage?, Props> _sessionProps;
    private readonly Dictionary<IActorRef, IActorRef> _byPeer = [];
    private readonly Dictionary<IActorRef, IActorRef> _peers = [];

    public SessionSupervisor(
        ConnectionTable connections,
        Func<NewSession, SessionActor.FirstMessage?, Props> sessionProps)
    {
        (_connections, _sessionProps) = (connections, sessionProps);
        var parent = Self;
        Context.ActorOf(
            Props.Create(() => new Acceptor(parent)).WithMailbox(SignalMailbox.Path),
            ActorPaths.Acceptor);
        Receive<NewSession>(open => Start(open, null));
        Receive<SessionMessage>(AcceptFirst);
        Receive<Terminated>(ended =>
        {
            if (_peers.Remove(ended.ActorRef, out var peer))
            {
                _byPeer.Remove(peer);
            }
        });
    }

    protected override SupervisorStrategy SupervisorStrategy() =>
        new OneForOneStrategy(_ => Directive.Stop);

    private IActorRef Start(NewSession open, SessionActor.FirstMessage? first) => Context.ActorOf(
        _sessionProps(open, first), $"{open.Link.Id.Number}-{open.Link.Peer.Tail}");

    /// <summary>
    /// Starts a session for a peer's first message; further early messages go to the same session.
    /// </summary>
    private void AcceptFirst(SessionMessage message)
    {
        if (_byPeer.TryGetValue(Sender, out var session))
        {
            session.Forward(message);
        }
        else if (message.Origin is not { } origin
            || message.Name is SessionMessage.End or SessionMessage.WindowUpdate)
        {
            message.Discard();
        }
        else if (_connections.TryAccept(origin, Sender) is { } open)
        {
            session = Context.Watch(Start(open, new(message, Sender)));
            (_byPeer[Sender], _peers[session]) = (session, Sender);
        }
        else
        {
            message.Discard();
            var goodbye = new GossipMessage.Goodbye(
                GoodbyeCode.Full, "this connection already has the maximum number of sessions");
            Sender.Tell(SessionMessage.Of(goodbye));
            Sender.Tell(new SessionMessage(SessionMessage.End, default));
        }
    }

    /// <summary>Forwards messages to the supervisor, which peers cannot reach themselves.</summary>
    private sealed class Acceptor : UntypedActor
    {
        private readonly IActorRef _parent;

        public Acceptor(IActorRef parent) => _parent = parent;

        protected override void OnReceive(object message) => _parent.Forward(message);
    }
}
