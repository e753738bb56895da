namespace Gossip.Actors.Protocol.Sessions;

/// <summary>
/// Session with one peer over one link. After hellos both ways, every message comes from the
/// identity that the connection proved, and speaks only of topics both sides carry.
/// </summary>
internal sealed class PeerSession(
    Link link,
    Did proven,
    string? dialedAddress,
    Nonce nonce,
    LocalNode self,
    GossipOptions options,
    IPeerRateLimiter? peerRateLimiter = null,
    bool isMember = false,
    bool isGuest = false) : IStateMachine
{
    /// <summary>A session that lasted this many idle timeouts has worked, and not stalled.
    /// </summary>
    private const int StallTimeoutsMax = 4;

    private const string ShuttingDown = "the node is shutting down";

    private readonly SharedTopics _topics = new(
        link, dialedAddress is not null, options.Sizes.TopicsPerPeerMax);

    private readonly Liveness _liveness = new(options.Times);
    private readonly InboundRateLimit _rateLimit = new(
        proven, peerRateLimiter ?? new PeerRateLimiter(options.Rates));
    private readonly OutboundEncoder _encoder = new(link, options);
    private readonly PeerClock _clock = new();
    private readonly CatchUpProbe _probe = new();
    private readonly Guest? _guest = isGuest && proven != self.Did ? new(proven, options) : null;

    private State _state = new State.Greeting();
    private ulong _pings;
    private bool _isHelloDue;
    private CatchUpStage _ownStage;

    /// <summary>The ping after whose answer policies are offered.</summary>
    private ulong? _offerPing;

    /// <summary>What the peer knows about its key.</summary>
    private KeyUse _toldKeyUse = KeyUse.Exclusive;
    private KeyUse _heardKeyUse;

    /// <summary>
    /// Whether the hello waits for the peer's first message, which has started this session. An
    /// outdated peer then gets only the refusal. After a hello it would log a connection and its
    /// end, and dial again at once.
    /// </summary>
    internal bool AnswersHello { get; init; }

    /// <inheritdoc cref="Peer.HasSeatHere"/>
    internal bool HasSeatHere { get; init; }

    /// <inheritdoc cref="Peer.Service"/>
    internal ServiceId? Service { get; init; }

    private LinkMonitor Monitor => field ??= new(link, options, Say);

    private bool SharesGroups => isMember || !options.GroupsMembersOnly;

    /// <summary>Null unless the peer is a guest.</summary>
    internal Guest? Guest => _guest;

    public void Handle(Signal signal, ClockReading now, Outbox outbox)
    {
        switch (signal)
        {
            case Signal.Started:
                Greet(now, outbox);
                break;
            case Signal.Frame frame:
                _ownStage = frame.OwnStage;
                _liveness.Hear(now.Elapsed);
                Read(frame, now, outbox);
                break;
            case Signal.FramePart(_, var bytes) when _state is State.Established:
                if (Monitor.TakePart(bytes, now, outbox))
                {
                    _liveness.Hear(now.Elapsed);
                }

                break;
            case Signal.ForeignFrame when _state is State.Established:
                Monitor.TakeFrame(0, null, now, outbox);
                break;
            case Signal.LinkCheckDue when _state is State.Established:
                Monitor.Check(now, outbox);
                break;
            case Signal.ProbeAsked asked when _state is State.Established:
                Say(_probe.Ask(asked, ++_pings), outbox);
                break;
            case Signal.LatestChanged(var topic, var terms) when _state is not State.Closed:
                _topics.OfferLatest(topic, terms, proven, outbox);
                break;
            case Signal.FramePart or Signal.ForeignFrame or Signal.LinkCheckDue
                or Signal.ProbeAsked or Signal.LatestChanged:
                break;
            case Signal.Send(_, GossipMessage.Goodbye(var code, var reason)):
                Part(code, reason, outbox);
                break;
            case Signal.Send(_, GossipMessage.EntryQuery query):
                Ask(query, outbox);
                break;
            case Signal.Send(_, var message):
                Monitor.Send(message, now, outbox);
                break;
            case Signal.TopicCarried carried:
                Carry(carried, outbox);
                break;
            case Signal.LinkClosed(_, var reason):
                ShowEarlyClose(now, outbox);
                End(reason, GoodbyeCode.None, outbox);
                break;
            case Signal.LivenessDue due:
                if (due.IsPeerWaiting || (Monitor.MayPause(now.Elapsed) && !due.IsRedialed))
                {
                    _liveness.Hear(now.Elapsed);
                }

                CheckLiveness(due.PeerKeyUse, now, outbox);
                break;
            case Signal.ResendState:
                Restate(outbox);
                break;
            case Signal.Stopping:
                Part(GoodbyeCode.Leaving, ShuttingDown, outbox);
                break;
            default:
                throw Invariant.Unexpected(this, signal);
        }
    }

    private void Greet(ClockReading now, Outbox outbox)
    {
        Invariant.Holds(_state is State.Greeting, "a session starts before it hears anything");
        Invariant.Holds(!HasSeatHere || Service is null, "a peer has no seats in two databases");
        _liveness.Open(now.Elapsed);
        _isHelloDue = AnswersHello;
        if (!AnswersHello)
        {
            SayHello(now, outbox);
        }

        CheckLater(now, outbox);
    }

    private void SayHello(ClockReading now, Outbox outbox)
    {
        _isHelloDue = false;
        var hello = Handshake.Own(self, nonce, options) with
        {
            Time = _clock.Send(now),
            HasGroups = SharesGroups,
            Application = isMember ? self.Application : 0,
            ExchangesPeers = options.Discovery.Exchange && _guest is null,
        };
        _encoder.Say(hello, null, outbox);
    }

    private void Read(Signal.Frame frame, ClockReading now, Outbox outbox)
    {
        if (_state is State.Closed)
        {
            // Sent before the peer heard that the session ended: no fault.
            outbox.Add(new Effect.Credit(link, frame.Cost));
            return;
        }

        var names = (_state as State.Established)?.Names;
        var decoded = MessageCodec.Decode(frame.Bytes, names, options);
        if (_isHelloDue
            && decoded is not DecodeResult.Read(GossipMessage.Hello { IsOutdated: true }, _))
        {
            SayHello(now, outbox);
        }

        if (_state is State.Established)
        {
            Monitor.TakeFrame(
                frame.Bytes.Length, (decoded as DecodeResult.Read)?.Message, now, outbox);
        }

        switch (decoded)
        {
            case DecodeResult.Read(var message, var dropped):
                foreach (var item in dropped)
                {
                    outbox.Add(item);
                }

                MessageCounters.CountReceived(message, frame.Bytes.Length, outbox);
                Hear(_rateLimit.Admit(message, now, outbox), frame.Cost, now, outbox);
                return;
            case DecodeResult.Refused(var refusal):
                outbox.Add(refusal with { Detail = $"{proven.Tail}: {refusal.Detail}" });
                outbox.Add(new Effect.Credit(link, frame.Cost));
                if (refusal.Code is not (RefusalCode.MessageUnexpected or RefusalCode.TopicUnknown))
                {
                    Expel(MisconductReports.GoodbyeFor(refusal.Code), refusal.Detail, outbox);
                }

                return;
        }
    }

    private void Hear(GossipMessage? message, int bytes, ClockReading now, Outbox outbox)
    {
        switch (_state, message)
        {
            case (State.Established, GossipMessage.PeersRequest or GossipMessage.PeersResponse)
                when _guest is not null:
                outbox.Refuse(
                    RefusalCode.AccessRefused,
                    $"{proven.Tail}: addresses are exchanged only with cluster members");
                break;
            case (State.Established established, GossipMessage.Announcement
                or GossipMessage.PullRequest or GossipMessage.PullResponse
                or GossipMessage.Heads or GossipMessage.AntiEntropy or GossipMessage.MeshControl
                or GossipMessage.ErasureRequest or GossipMessage.ErasureResponse
                or GossipMessage.LogGuard
                or GossipMessage.PeersRequest or GossipMessage.PeersResponse):
                // The receiver of this signal returns the credit.
                outbox.Tell(new Signal.Received(link, established.Peer.Did, message, bytes)
                {
                    PageBytes = message is GossipMessage.PullResponse ? Monitor.PageBytes : 0,
                });
                return;
            case (State.Established(var sender, _), GossipMessage.DirectMessages batch)
                when _topics.AllowsDirectMessages(batch.Topic):
                outbox.Add(new Effect.DeliverDirect(sender, batch));
                break;
            case (State.Established, GossipMessage.PolicyOffer offer) when _topics.Takes(offer):
                outbox.Tell(new Signal.Received(link, proven, offer, bytes));
                return;
            case (State.Established, GossipMessage.PolicyOffer offer)
                when !_topics.Carries(offer.Topic) && (options.JoinOffersFrom.Contains(proven)
                    || OfferedTopic.IsFoundedBy(self.Did, offer)):
                outbox.Add(new Effect.JoinOffered(link, proven, offer, bytes));
                return;
            case (State.Established, GossipMessage.GroupReport report)
                when _topics.TakesPartInGroups(report.Topic, proven):
                outbox.Tell(new Signal.Received(link, proven, report, bytes));
                return;
            case (State.Established, GossipMessage.GroupReport):
                // Nobody's fault: the two sides may disagree about who is a member.
                outbox.Refuse(
                    RefusalCode.AccessRefused,
                    $"{proven.Tail}: a consumer group's status from a peer that is "
                    + (SharesGroups
                        ? "neither a cluster member nor a writer of the topic"
                        : "not a cluster member"));
                break;
            case (State.Established, GossipMessage.PeerRemovals) when isMember:
                outbox.Tell(new Signal.Received(link, proven, message, bytes));
                return;
            case (State.Established, GossipMessage.PeerRemovals):
                outbox.Refuse(
                    RefusalCode.AccessRefused,
                    $"{proven.Tail}: only a cluster member can remove peers");
                break;
            case (State.Greeting, GossipMessage.Hello hello):
                _clock.Receive(hello.Time, now);
                Meet(hello, outbox);
                break;
            case (_, GossipMessage.Goodbye(var code, var reason)):
                ShowGoodbye(code, reason, now, outbox);

                // Only Leaving is believed: by other codes a peer could steer our dialling, or have
                // us forget its address.
                var believed = code == GoodbyeCode.Leaving ? code : GoodbyeCode.None;
                End(DescribeGoodbye(code, reason), believed, outbox);

                // The peer has heard nothing, and may not know the connection that we write to.
                var isUnheard = code == GoodbyeCode.TooSlow;
                outbox.Add(new Effect.Hangup(link, reason) { IsSilent = isUnheard });
                break;
            case (State.Established established, GossipMessage.Subscribe subscribe):
                HearSubscribe(established, subscribe, now, outbox);
                break;
            case (State.Established established, GossipMessage.Unsubscribe(var token)):
                _topics.HearEnd(token, established.Peer.Did, established.Names, outbox);
                break;
            case (State.Established, GossipMessage.EntryQuery query):
                Answer(query, outbox);
                break;
            case (State.Established, GossipMessage.EntryReport(_, var request, var trace)):
                outbox.Add(new Effect.TakeTrace(link, request, trace));
                break;
            case (State.Established, GossipMessage.Ping ping):
                _clock.Receive(ping.Time, now);
                _heardKeyUse = ping.KeyUse == KeyUse.NotGiven ? _heardKeyUse : ping.KeyUse;
                var time = ping.Time > 0 ? now.Uncorrected.UnixMilliseconds : 0;
                Say(new GossipMessage.Pong(ping.Token) { Time = time, Stage = _ownStage }, outbox);
                break;
            case (State.Established(_, var names), GossipMessage.Pong pong):
                _clock.Receive(pong, now);
                ConcludeProbe(pong, names, now.Elapsed, outbox);
                OfferAfterPing(pong, names, outbox);
                break;
            case (State.Established, GossipMessage.PolicyOffer) or (_, null):
                break;
            case (State.Greeting, _):
                // Nobody's fault: a hello can be lost while connections are replaced.
                outbox.Refuse(
                    RefusalCode.MessageUnexpected,
                    $"{proven.Tail}: {message.GetType().Name} before the hello");
                Part(GoodbyeCode.Unexpected, "the first message was not a hello", outbox);
                break;
            default:
                outbox.Refuse(
                    RefusalCode.MessageUnexpected,
                    $"{proven.Tail}: {message.GetType().Name} while {_state.GetType().Name}");
                Expel(GoodbyeCode.Unexpected, "the message is not allowed in this state", outbox);
                break;
        }

        outbox.Add(new Effect.Credit(link, bytes));
    }

    private void ConcludeProbe(
        GossipMessage.Pong pong, TopicTokens names, TimeSpan now, Outbox outbox)
    {
        if (_probe.Conclude(pong, topic => _topics.IsNamedByPeer(topic, proven, names), now)
            is { } answer)
        {
            outbox.Add(new Effect.ShowProbeAnswer(answer));
        }
    }

    private void Meet(GossipMessage.Hello hello, Outbox outbox)
    {
        if (Handshake.ObjectionTo(hello, proven, self) is var (refusal, code, reason))
        {
            outbox.Refuse(refusal, $"{proven.Tail}: {reason}");
            if (code == GoodbyeCode.WrongNetwork)
            {
                Show(PeerProblemKind.WrongNetwork, hello.ListenAddress, reason, outbox);
            }
            else if (code == GoodbyeCode.WrongVersion && hello.IsOutdated)
            {
                Show(PeerProblemKind.Outdated, hello.ListenAddress, hello.Name ?? "", outbox);
            }

            Expel(code, reason, outbox);
            return;
        }

        if (_guest is { IsAdmitted: false })
        {
            DismissGuest(outbox);
            return;
        }

        Invariant.Holds(hello.From == proven, "a peer is the key that its connection has proved");
        Invariant.Holds(!_isHelloDue, "a session is established only after both hellos");
        _topics.IsOfApplication =
            isMember && self.Application != 0 && hello.Application == self.Application;
        var peer = new Peer(hello.From, hello.Instance, hello.ListenAddress, dialedAddress)
        {
            ExchangesPeers = hello.ExchangesPeers && _guest is null,
            Region = hello.Region,
            Clock = _clock.Sample,
            Name = hello.Name,
            Level = hello.Level,
            IsMember = isMember,
            HasSeatHere = HasSeatHere,
            Service = Service,
            HasNoDisk = hello.HasNoDisk,
            JoinsMemberTopics = _topics.IsOfApplication || (isMember && hello.JoinsMemberTopics),
        };
        var established = new State.Established(peer, new(nonce, hello.Nonce));
        _state = established;
        _encoder.Heed(hello);
        _topics.IsBasic = hello.IsBasic;
        _topics.Instance = hello.Instance;
        _topics.Locality = new(self.IsInRegion(hello.Region), isMember);
        _topics.HasGroups = hello.HasGroups && SharesGroups;
        _topics.HasNoDisk = hello.HasNoDisk;
        _topics.Service = peer.ServiceName;
        _topics.JoinsMemberTopics = peer.JoinsMemberTopics;
        outbox.Tell(new Signal.PeerUp(link, peer));
        _topics.Open(peer.Did, established.Names, outbox);
        PingBeforeOffers(established.Names, outbox);
    }

    /// <summary>
    /// Spares a new site the wait for the liveness timer. The peer names its topics before it
    /// answers the ping, so it is not offered those that it has.
    /// </summary>
    private void PingBeforeOffers(TopicTokens names, Outbox outbox)
    {
        if (options.HasGuests && _offerPing is null && _topics.HasOffers(proven, names))
        {
            _offerPing = ++_pings;
            Say(new GossipMessage.Ping(_pings), outbox);
        }
    }

    private void OfferAfterPing(GossipMessage.Pong pong, TopicTokens names, Outbox outbox)
    {
        if (pong.Token == _offerPing)
        {
            _offerPing = null;
            _topics.OfferPolicies(proven, names, outbox);
        }
    }

    private static string DescribeGoodbye(GoodbyeCode code, string reason) => code switch
    {
        GoodbyeCode.Leaving when reason == ShuttingDown => "the peer is shutting down",
        GoodbyeCode.Duplicate => "the peer closed a duplicate connection",
        _ => $"the peer disconnected ({code}): {reason}",
    };

    /// <summary>Reports the ends of a session that an operator has to look into.</summary>
    private void ShowGoodbye(GoodbyeCode code, string reason, ClockReading now, Outbox outbox)
    {
        var peer = (_state as State.Established)?.Peer;
        if (code == GoodbyeCode.Banned)
        {
            Show(PeerProblemKind.BarredByPeer, peer?.ListenAddress ?? "", reason, outbox);
        }
        else if (code == GoodbyeCode.TooSlow && peer is not null
            && _liveness.SinceOpened(now.Elapsed) < options.Times.IdleTimeout * StallTimeoutsMax)
        {
            Show(PeerProblemKind.Stalled, peer.ListenAddress, $"{peer.Instance}", outbox);
        }
    }

    /// <summary>
    /// A peer that hears nothing closes the connection after its idle timeout, often before its
    /// goodbye is written. The session began there a little earlier or later than here.
    /// </summary>
    private void ShowEarlyClose(ClockReading now, Outbox outbox)
    {
        if (_liveness.SinceOpened(now.Elapsed) / options.Times.IdleTimeout is > 0.9 and < 2)
        {
            ShowGoodbye(GoodbyeCode.TooSlow, "", now, outbox);
        }
    }

    private void Show(PeerProblemKind kind, string address, string detail, Outbox outbox) =>
        outbox.Add(new Effect.Show(new StatusView.Problem(
            new(proven, dialedAddress ?? address, kind, detail)
            {
                IsIncoming = dialedAddress is null,
                IsExpected = isMember || _guest is { IsAdmitted: true }
                    || (dialedAddress is not null && options.Bootstrap.Contains(dialedAddress)),
            })));

    private void Carry(Signal.TopicCarried carried, Outbox outbox)
    {
        _guest?.UpdateInvitation(carried);
        if (_state is State.Established && _guest is { IsAdmitted: false })
        {
            DismissGuest(outbox);
            return;
        }

        if (_guest?.IsConcernedWith(carried) == false)
        {
            _topics.Remove(carried.Topic, proven, (_state as State.Established)?.Names, outbox);
            return;
        }

        _topics.Carry(carried);
        if (_state is State.Established(var peer, var names))
        {
            _topics.Offer(carried.Topic, peer.Did, names, outbox);
            _topics.OfferCompanions(carried.Topic, peer.Did, names, outbox);
            PingBeforeOffers(names, outbox);
        }
    }

    /// <summary>The code says that neither side should suspect a partition.</summary>
    private void DismissGuest(Outbox outbox) =>
        Part(GoodbyeCode.Leaving, "no topic's policy names the guest any more", outbox);

    private void HearSubscribe(
        State.Established established, GossipMessage.Subscribe said, ClockReading now,
        Outbox outbox)
    {
        var token = said.Token;
        _topics.RoundTrip ??= _liveness.SinceOpened(now.Elapsed);
        Monitor.AddRoundTrip(_topics.RoundTrip.Value);
        if (!_topics.Hear(token, proven, established.Names, outbox))
        {
            outbox.Add(new Effect.RecordLimitReached(
                LimitKind.TopicsPerPeer, 1,
                $"{proven.Tail}: it announced too many topics that this node has not joined"));
        }

        var latest = _topics.IsOfApplication ? said.Offer?.Latest : null;
        if (said.Offer is { } offer
            && (_topics.IsOfApplication || (isMember && options.JoinsMemberTopics))
            && (latest is not null || !_topics.Carries(offer.Topic.Id))
            && offer.Suits(options.ScopeOf(offer.Name), _topics.Locality))
        {
            outbox.Add(new Effect.JoinMemberTopic(offer.Topic, proven, latest));
        }

        _topics.HearLimits(said, established.Names);
        _topics.ConcludeOffer(token, proven, established.Names, outbox);
        ShareWaiting(established, now, outbox);
    }

    private void ShareWaiting(State.Established established, ClockReading now, Outbox outbox)
    {
        while (_topics.IsAnyWaiting && _rateLimit.MaySubscribe(now, outbox))
        {
            _topics.ShareNext(established.Peer.Did, outbox);
        }
    }

    private void Say(GossipMessage message, Outbox outbox)
    {
        if (_state is State.Established(_, var names)
            && SharedTopics.Clip(message, names) is { } allowed)
        {
            _rateLimit.Note(allowed);
            _encoder.Say(allowed, names, outbox);
        }
    }

    private void Answer(GossipMessage.EntryQuery query, Outbox outbox)
    {
        if (!_topics.AreShared(query.Topic))
        {
            return; // As if the topic did not exist here.
        }

        if (_guest is { IsListed: false } && query.Node is { } other && other != self.Did
            && !_topics.IsWriter(query.Topic, other))
        {
            // The answer would tell one site whether another is online, and what it has.
            var trace = new EntryTrace(EntryState.NotConnected);
            Say(new GossipMessage.EntryReport(query.Topic, query.Request, trace), outbox);
            return;
        }

        outbox.Add(new Effect.AnswerQuery(link, query));
    }

    /// <summary>Asks about an entry, or says at once why the peer cannot be asked.</summary>
    private void Ask(GossipMessage.EntryQuery query, Outbox outbox)
    {
        var obstacle = _state is not State.Established ? EntryState.NotConnected
            : _topics.IsOutOfScope(query.Topic, proven) ? EntryState.OutOfScope
            : !_topics.AreShared(query.Topic) ? EntryState.NotShared
            : _topics.IsBasic ? EntryState.NotSupported
            : (EntryState?)null;
        if (obstacle is { } state)
        {
            outbox.Add(new Effect.TakeTrace(link, query.Request, new(state)));
            return;
        }

        Say(query, outbox);
    }

    private void CheckLiveness(KeyUse use, ClockReading now, Outbox outbox)
    {
        switch (_liveness.Judge(now.Elapsed, _state is State.Greeting))
        {
            case Liveness.Verdict.Dead(var reason) when _state is not State.Closed:
                ShowGoodbye(GoodbyeCode.TooSlow, reason, now, outbox);
                Part(GoodbyeCode.TooSlow, reason, outbox, isSilent: true);
                return;
            case Liveness.Verdict.Silent:
                Say(new GossipMessage.Ping(++_pings), outbox);
                break;
        }

        if (_state is State.Established established)
        {
            ShareWaiting(established, now, outbox);
            _topics.OfferPolicies(proven, established.Names, outbox);
            FollowClocks(established, now, outbox);
            FollowKeyUse(use, outbox);
        }

        if (_state is not State.Closed)
        {
            CheckLater(now, outbox);
        }
    }

    /// <summary>Runs on a timer, so that a peer cannot cause a signal with each ping.</summary>
    private void FollowClocks(State.Established established, ClockReading now, Outbox outbox)
    {
        if (_clock.IsOutdated(now))
        {
            Say(_clock.Ping(++_pings, now), outbox);
        }

        if (established.Peer.Clock != _clock.Sample)
        {
            var peer = established.Peer with { Clock = _clock.Sample };
            _state = established with { Peer = peer };
            outbox.Tell(new Signal.PeerUp(link, peer));
        }
    }

    /// <summary>Runs on a timer, like <see cref="FollowClocks"/>.</summary>
    private void FollowKeyUse(KeyUse use, Outbox outbox)
    {
        if (_toldKeyUse != use)
        {
            _toldKeyUse = use;
            Say(new GossipMessage.Ping(++_pings) { KeyUse = use }, outbox);
        }

        var seesTwin = _heardKeyUse == KeyUse.Shared;
        if (_state is State.Established established && established.Peer.SeesTwin != seesTwin)
        {
            var peer = established.Peer with { SeesTwin = seesTwin };
            _state = established with { Peer = peer };
            outbox.Tell(new Signal.PeerUp(link, peer));
        }
    }

    private void CheckLater(ClockReading now, Outbox outbox) => outbox.After(
        _liveness.Wait(now.Elapsed, _state is State.Greeting), new Signal.LivenessDue(link));

    private void Restate(Outbox outbox)
    {
        if (_state is State.Established established)
        {
            outbox.Tell(new Signal.PeerUp(link, established.Peer));
            _topics.Restate(established.Peer.Did, outbox);
        }
    }

    /// <summary>Ends the session by the peer's fault, and reports abuse.</summary>
    private void Expel(GoodbyeCode code, string reason, Outbox outbox)
    {
        if (_state is not State.Closed)
        {
            outbox.Expelled(link, proven, code, reason);
            Part(code, reason, outbox);
        }
    }

    private void Part(GoodbyeCode code, string reason, Outbox outbox, bool isSilent = false)
    {
        if (_state is not State.Closed)
        {
            _encoder.Say(new GossipMessage.Goodbye(code, reason), null, outbox);
            End(reason, code, outbox);
            outbox.Add(new Effect.Hangup(link, reason) { IsSilent = isSilent });
        }
    }

    private void End(string reason, GoodbyeCode code, Outbox outbox)
    {
        if (_state is State.Established)
        {
            var isLeaving = code == GoodbyeCode.Leaving;
            outbox.Tell(new Signal.PeerDown(link, reason) { IsLeaving = isLeaving });
        }
        else if (_state is State.Greeting && dialedAddress is not null)
        {
            outbox.Tell(new Signal.DialFailed(dialedAddress, code, reason));
        }

        _state = new State.Closed();
    }

    /// <summary>State of a session; each holds only what makes sense in it.</summary>
    private abstract record State
    {
        private State()
        {
        }

        /// <summary>Our hello is out; theirs is awaited until the handshake timeout.</summary>
        public sealed record Greeting : State;

        /// <summary>
        /// Both hellos agreed. Left by goodbye, silence, or the connection's end.
        /// </summary>
        public sealed record Established(Peer Peer, TopicTokens Names) : State;

        /// <summary>Nothing is said or heard any more.</summary>
        public sealed record Closed : State;
    }
}
