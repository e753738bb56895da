using Akka.Actor;

namespace Gossip.Actors.Node.Sessions;

/// <summary>
/// One session with a peer, <c>/user/gossip/sessions/…</c>. It runs a <see cref="PeerSession"/>,
/// which encodes and decodes each <see cref="GossipMessage"/>, and it exchanges the frames with the
/// peer's session actor over one connection. It ends with that connection, and is not restarted
/// after a fault.
/// </summary>
internal sealed class SessionActor : MachineActor
{
    private readonly PeerLink _link;
    private readonly DirectSession _direct;
    private readonly CarriedTopics _topics;
    private readonly ConnectionTable _connections;
    private readonly IEntryQueries _queries;
    private readonly IOfferedTopics _offers;
    private readonly NodeFacts _facts;
    private readonly TimeSpan _writeTimeout;
    private readonly FirstMessage? _first;
    private bool _isEndedByPeer;
    private bool _isOver;
    private bool _isNodeStopping;

    public SessionActor(
        NewSession session, FirstMessage? first, NodeContext node, EffectRunner effects,
        CarriedTopics topics, ConnectionTable connections, IEntryQueries queries,
        IOfferedTopics offers, NodeFacts facts)
        : base(new MachineId.Session(session.Link.Id), node, effects)
    {
        (_link, StateMachine, _first) = (session.Link, session.StateMachine, first);
        (_topics, _connections, _queries) = (topics, connections, queries);
        (_offers, _facts) = (offers, facts);
        _direct = new(effects.Direct, Ref);
        _writeTimeout = node.Options.Times.WriteTimeout;
    }

    protected override void PreStart()
    {
        _link.Open(Ref);
        Effects.Router.Add(Id, Ref, Queue, (StateMachine as PeerSession)?.Guest);
        Take(new Signal.Started());
        foreach (var topic in _topics.Carried)
        {
            Take(topic);
            RepeatRequestTopicOf(topic);
        }

        // After this side's hello, so that the answer to it cannot overtake the peer's own.
        if (_first is var (message, sender))
        {
            Hear(message, sender);
        }
    }

    protected override void OnReceive(object message)
    {
        _isNodeStopping |= message is Signal.Stopping;
        switch (message)
        {
            case SessionMessage told:
                Hear(told, Sender);
                break;
            case DirectSession.BatchReady:
                SendDirectMessages();
                break;
            case Stalled(var due) when _link.IsStalled
                && !LocalHealth.WasHeldUp(due, Node.Now.Elapsed):
                Effects.Reports.Refuse(
                    RefusalCode.QueueFull, $"{_link.RemoteAddress} is not reading what it is sent");
                _link.Hangup($"the peer read nothing for {_writeTimeout}");
                break;
            case Stalled:
                break;
            case Signal.TopicCarried carried:
                base.OnReceive(carried);
                RepeatRequestTopicOf(carried);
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
            LimitWait(Node.Now.Elapsed);
        }
        else
        {
            Timers.Cancel(nameof(Stalled));
        }
    }

    protected override void PostStop()
    {
        base.PostStop();
        Effects.Router.Remove(Id);
        _direct.DetachAll();
        if (!_isOver)
        {
            // The session failed, or the node stops without closing it.
            var down = new Signal.PeerDown(_link.Id, "an error occurred on this node");
            Effects.TryPerform(new Effect.Tell(down));
        }

        _link.Close(_isEndedByPeer);
        _connections.Remove(_link);
    }

    protected override Signal AddFacts(Signal signal, ClockReading now) => signal switch
    {
        Signal.Frame frame when _facts.Stage is var stage && stage != frame.OwnStage =>
            frame with { OwnStage = stage },
        Signal.LivenessDue due => due with
        {
            IsRedialed = _link.IsRedialed,
            PeerKeyUse = _facts.SharedKeys.Contains(_link.Peer) ? KeyUse.Shared : KeyUse.Exclusive,
        },
        Signal.LatestChanged changed =>
            changed with { Terms = _facts.LatestTerms.GetValueOrDefault(changed.Topic) },
        Signal.TopicCarried topic when _facts.LatestTerms.TryGetValue(topic.Topic, out var terms)
            => topic with { Latest = terms },
        Signal.TopicCarried topic when CompanionTopics.SourceOfRequests(topic.Name) is { } source
            && _facts.RequestScopes.TryGetValue(source, out var scope) =>
            topic with { SourceScope = scope },
        _ => signal,
    };

    protected override Stage StageOf(Signal signal) =>
        signal is Signal.Frame ? Stage.Decode : Stage.Encode;

    protected override void Perform(Effect effect)
    {
        switch (effect)
        {
            case Effect.Transmit transmit:
                Transmit(transmit);
                break;
            case Effect.DeliverDirect(var sender, var batch):
                _direct.Receive(sender, batch);
                break;
            case Effect.Tell(Signal.Subscribed subscribed):
                _direct.Update(subscribed);
                base.Perform(effect);
                break;
            case Effect.ExtendSendDeadlines:
                if (_link.ExtendWriteDeadline())
                {
                    Timers.Cancel(nameof(Stalled));
                }

                break;
            case Effect.Hangup hangup:
                _link.Hangup(hangup.Reason, hangup.IsSilent);
                break;
            case Effect.Tell(Signal.PeerDown { IsLeaving: true })
                when !_isNodeStopping && _link.Inbound is { IsMember: true } member:
                Context.System.EventStream.Publish(
                    new MemberGoodbye(member.RemoteAddress, unchecked((int)member.PeerUid)));
                base.Perform(effect);
                break;
            case Effect.AnswerQuery(var link, var query):
                Run(_queries.AnswerAsync(link, query));
                break;
            case Effect.JoinOffered offered:
                Run(JoinAsync(offered));
                break;
            case Effect.ShowProbeAnswer(var answer):
                _link.ProbeAnswer = answer;
                break;
            case Effect.TakeTrace(var link, var request, var trace):
                _queries.Take(link, request, trace);
                break;
            default:
                base.Perform(effect);
                break;
        }
    }

    /// <summary>
    /// A guest's session ignores the requests of a topic until it has seen the guest's invitation,
    /// and the two reports can come in either order.
    /// </summary>
    private void RepeatRequestTopicOf(Signal.TopicCarried source)
    {
        if (StateMachine is PeerSession { Guest: { } guest } && !source.Name.IsPublic
            && guest.IsConcernedWith(source)
            && _topics.FindReport(CompanionTopics.RequestsOf(source.Topic).Id) is { } requests)
        {
            Take(requests);
        }
    }

    private async Task JoinAsync(Effect.JoinOffered offered)
    {
        var (link, sender, offer, bytes) = offered;
        if (await _offers.JoinOfferedAsync(sender, offer).ConfigureAwait(false))
        {
            Effects.Router.Tell(new Signal.Received(link, sender, offer, bytes));
        }
        else
        {
            _connections.GiveBack(link, bytes);
        }
    }

    private void SendDirectMessages()
    {
        while (!_link.HasQueuedDirect && _direct.NextBatch() is { } batch)
        {
            Take(new Signal.Send(_link.Id, batch));
        }
    }

    private void Transmit(Effect.Transmit transmit)
    {
        var (_, frame, priority, name) = transmit;
        SessionMessage message = new(name, frame) { HasShortEnvelope = transmit.HasShortEnvelope };
        if (_link.Send(message, priority, Node.Now.Elapsed))
        {
            return;
        }

        Effects.Reports.CountDropped(_link, priority, 1);
        if (priority == SendPriority.Control)
        {
            // After a dropped control message the two sides would disagree about their state.
            _link.Hangup("the peer is not reading what it is sent");
        }
    }

    private void Hear(SessionMessage message, IActorRef sender)
    {
        if (!_link.Accepts(message, sender))
        {
            message.Discard();
            if (!_link.IsTooLate(message))
            {
                Effects.Reports.Refuse(
                    RefusalCode.IdentityWrong,
                    $"{_link.Id}: {message.Name} belongs to another session");
            }

            return;
        }

        switch (message.Name)
        {
            case SessionMessage.WindowUpdate:
                message.Discard();
                if (_link.Extend(message.Body.Join(), SendDirectMessages))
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
            Effects.Reports.CountDropped(_link, SendPriority.Own, dropped);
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
