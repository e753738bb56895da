using Akka.Actor;
using Akka.TestKit;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Node.Sessions;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Fitness;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class SessionActorTests : ActorTestKit
{
    /// <summary>Stands in for the session actor at the other end.</summary>
    private readonly TestProbe _remote;
    private readonly PeerLink _link;

    public SessionActorTests()
        : base(new GossipOptions { Times = new() { WriteTimeout = TimeSpan.FromSeconds(0.1) } })
    {
        _remote = CreateTestProbe();
        _link = new(SomeLink, Peer, "peer:1", _remote, Node.Options.Sizes);
    }

    [Fact]
    public void It_begins_with_a_hello_and_ends_when_its_link_is_closed()
    {
        var session = Connect(_remote);
        NodeActors.Supervisor.Tell(session);
        Assert.Equal(nameof(GossipMessage.Hello), _remote.ExpectMsg<SessionMessage>().Name);
        var actor = Watch(_remote.LastSender);

        session.Link.Hangup("a test");

        Next<SessionMessage>(_remote, message => message.Name == SessionMessage.End);
        ExpectTerminated(actor);
        Assert.Empty(Parts.Connections.All);
    }

    [Fact]
    public async Task Its_state_machine_is_told_the_topics_of_the_node()
    {
        await JoinAsync();

        Start((signal, _) => TestActor.Tell(signal));

        ExpectMsg<Signal.Started>();
        Assert.Equal(News.Id, ExpectMsg<Signal.TopicCarried>().Topic);
    }

    [Fact]
    public void Its_timer_says_whether_the_peer_has_redialed_and_shares_its_key()
    {
        var delay = TimeSpan.FromSeconds(7);
        var actor = Start((signal, outbox) =>
        {
            if (signal is Signal.Stopping)
            {
                outbox.After(delay, new Signal.LivenessDue(SomeLink));
            }
            else if (signal is Signal.LivenessDue)
            {
                TestActor.Tell(signal);
            }
        });
        Outputs.Facts.SharedKeys = new HashSet<Did> { Peer };
        _link.OnRedialed();

        actor.Tell(new Signal.Stopping());
        ExpectTimer(delay).Fire();

        var due = ExpectMsg<Signal.LivenessDue>();
        Assert.Equal((true, KeyUse.Shared), (due.IsRedialed, due.PeerKeyUse));
    }

    [Fact]
    public async Task Its_signals_have_the_facts_that_hold_when_they_are_handled()
    {
        var (terms, requests) =
            (new LatestTerms(null, 1024, null), CompanionTopics.RequestsOf(News.Id));
        await JoinAsync();
        Outputs.Facts.LatestTerms[News.Id] = terms;
        var actor = Start((signal, _) => TestActor.Tell(signal));
        ExpectMsg<Signal.Started>();
        Assert.Equal(terms, ExpectMsg<Signal.TopicCarried>().Latest);

        Outputs.Facts.LatestTerms.Clear();
        Outputs.Facts.RequestScopes[News.Id] = TopicScope.Region;
        Outputs.Facts.Stage = CatchUpStage.Receiving;
        actor.Tell(new Signal.LatestChanged(News.Id, terms));
        actor.Tell(new Signal.TopicCarried(requests.Id, requests.Name));
        actor.Tell(new Signal.Frame(SomeLink, new byte[] { 1 }));

        Assert.Null(ExpectMsg<Signal.LatestChanged>().Terms);
        Assert.Equal(TopicScope.Region, ExpectMsg<Signal.TopicCarried>().SourceScope);
        Assert.Equal(CatchUpStage.Receiving, ExpectMsg<Signal.Frame>().OwnStage);
    }

    [Fact]
    public void A_message_that_did_not_come_by_its_connection_is_refused()
    {
        var actor = Start((signal, _) => TestActor.Tell(signal));
        ExpectMsg<Signal.Started>();

        actor.Tell(new SessionMessage("Hello", new byte[] { 1 }), _remote);
        actor.Tell(new Signal.Stopping());

        ExpectMsg<Signal.Stopping>();
        Assert.Equal(1, Outputs.Status.Counters["refused.identity-wrong"]);
    }

    [Fact]
    public async Task A_hello_on_a_closed_connection_ends_it_without_blaming_the_peer()
    {
        var connection = ConnectionToPeer();
        await connection.CloseAsync("the peer stopped");
        var actor = Watch(Start((_, _) => { }));

        actor.Tell(new SessionMessage("Hello", new byte[] { 1 }) { Origin = connection }, _remote);

        await ExpectTerminatedAsync(actor);
        Assert.Equal(0, Outputs.Status.Counters.GetValueOrDefault("refused.identity-wrong"));
    }

    [Fact]
    public void Questions_about_entries_and_their_answers_go_to_the_tracer()
    {
        var (query, trace) = (
            new GossipMessage.EntryQuery(News.Id, 1, null, null, null),
            new EntryTrace(EntryState.Unknown));

        Start((_, outbox) =>
        {
            outbox.Add(new Effect.AnswerQuery(SomeLink, query));
            outbox.Add(new Effect.TakeTrace(SomeLink, 1, trace));
        });

        ExpectMsg(query);
        ExpectMsg(trace);
    }

    [Fact]
    public void Its_timer_ends_it_when_the_peer_grants_no_room_for_waiting_messages()
    {
        var actor = Watch(Start((signal, outbox) =>
        {
            if (signal is Signal.Stopping)
            {
                // The first message uses up the window, and the second one waits.
                var frame = new byte[WireLimits.FrameBytesMin];
                outbox.Add(new Effect.Transmit(SomeLink, frame, SendPriority.Own, "First"));
                outbox.Add(new Effect.Transmit(SomeLink, frame, SendPriority.Own, "Second"));
            }
        }));

        actor.Tell(new Signal.Stopping());

        Assert.Equal("First", _remote.ExpectMsg<SessionMessage>().Name);
        Assert.Equal(SessionMessage.End, _remote.ExpectMsg<SessionMessage>().Name);
        ExpectTerminated(actor);
    }

    [Fact]
    public void After_a_fault_it_is_not_restarted_and_the_others_learn_that_the_peer_is_gone()
    {
        var book = ProbeAs(new MachineId.PeerBook());
        var actor = Watch(Start((signal, _) => Assert.IsNotType<Signal.Stopping>(signal)));

        actor.Tell(new Signal.Stopping());

        ExpectTerminated(actor);
        Assert.Equal(SomeLink, book.ExpectMsg<Signal.PeerDown>().Link);
    }

    private IActorRef Start(Action<Signal, Outbox> handle)
    {
        NodeActors.Supervisor.Tell(new NewSession(_link, new Scripted(handle)));
        AwaitAssert(() => Assert.Contains(Router.All, actor => actor.Id is MachineId.Session));
        return Router.ActorOf(new MachineId.Session(SomeLink));
    }

    private sealed class Scripted(Action<Signal, Outbox> handle) : IStateMachine
    {
        public void Handle(Signal signal, ClockReading now, Outbox outbox) =>
            handle(signal, outbox);
    }
}
