using Akka.Actor;

namespace Gossip.Actors.Node;

/// <summary>
/// The supervisor of a node, <c>/user/gossip</c>. It has child actors for peer sessions, topic
/// subscriptions, vector-clock bookkeeping and timer-driven anti-entropy, and a few that support
/// them. Most run a state machine of the protocol; the state machines of two nodes talk in
/// <see cref="GossipMessage"/>s, which their sessions carry.
/// <code>
/// sessions/…      SessionActor        PeerSession      one for each connected peer
/// topics/NAME     TopicReplicaActor   TopicReplica     one for each topic
/// vector-clocks   VectorClockActor    VersionVectors
/// anti-entropy    AntiEntropyActor    AntiEntropyMachine
/// peers           PeerBookActor       PeerBook
/// peer-exchange   PeerExchangeActor   PeerExchange
/// scores          ReputationActor     Reputation
/// retention       RetentionActor      Retention
/// jobs/NAME       JobActor                             one for each background job
/// </code>
/// A feature can add a child as an <see cref="IFeatureMachine"/>. A child that fails is restarted,
/// except for a session, whose peer connects again.
/// </summary>
internal sealed class NodeSupervisor : ReceiveActor
{
    private readonly ActorParts _parts;

    public NodeSupervisor(ActorParts parts)
    {
        _parts = parts;

        var sessions = Start(PeerSessions());
        Receive<NewSession>(sessions.Forward);

        var topics = Start(new("topics", ActorProps.Of<TopicSupervisor>(() => new())));
        Receive<SupervisedMachine>(
            machine => machine.Id is MachineId.Topic,
            machine => topics.Tell(TopicSubscription(machine)));

        var jobs = Start(new("jobs", ActorProps.Of<JobSupervisor>(() => new())));
        Receive<JobSupervisor.Start>(jobs.Forward);

        // These start one at a time, because their order matters: see NodeActors.
        Receive<SupervisedMachine>(machine => Start(machine.Id switch
        {
            MachineId.VersionVectors => VectorClocks(machine),
            MachineId.AntiEntropy => AntiEntropy(machine),
            MachineId.PeerBook => Peers(machine),
            MachineId.PeerExchange => PeerExchange(machine),
            MachineId.Reputation => Scores(machine),
            MachineId.Retention => Retention(machine),
            _ => OfFeature(machine),
        }));

        Start(DeadLetters());
    }

    protected override SupervisorStrategy SupervisorStrategy() => RestartStrategy.Always;

    private static IActorRef Start(Child child) => Context.ActorOf(child.Props, child.Name);

    private Child PeerSessions() => new(
        ActorPaths.Sessions,
        ActorProps.Of<SessionSupervisor>(() => new(_parts.Connections, PeerSession)));

    private Props PeerSession(NewSession session, SessionActor.FirstMessage? first) =>
        MachineProps.Of<SessionActor>(() => new(
            session, first, _parts.Node, _parts.Effects, _parts.Topics, _parts.Connections,
            _parts.Queries, _parts.Offers, _parts.Outputs.Facts));

    private Child TopicSubscription(SupervisedMachine machine)
    {
        var id = ((MachineId.Topic)machine.Id).Id;
        var topic = new TopicRef(id, _parts.Topics.NameOf(id));
        var name = Uri.EscapeDataString(topic.Name.Value);
        return new(name, MachineProps.Of<TopicReplicaActor>(() => new(
            machine, _parts.Node, _parts.Effects, topic, _parts.Store, _parts.Signer,
            _parts.Outputs.Facts, _parts.Outputs.Faults, _parts.Outputs.Holds,
            _parts.Outputs.Watermarks, _parts.Connections, _parts.Rollbacks, _parts.Replays,
            _parts.Consumers)));
    }

    private Child VectorClocks(SupervisedMachine machine) =>
        new("vector-clocks", MachineProps.Of<VectorClockActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Topics, _parts.Outputs.ReplicationAcks,
            _parts.Outputs.Holds)));

    private Child AntiEntropy(SupervisedMachine machine) =>
        new("anti-entropy", MachineProps.Of<AntiEntropyActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Outputs.Facts)));

    private Child Peers(SupervisedMachine machine) =>
        new("peers", MachineProps.Of<PeerBookActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Outputs.Facts, _parts.Dialer,
            _parts.Connections)));

    private Child PeerExchange(SupervisedMachine machine) =>
        new("peer-exchange", MachineProps.Of<PeerExchangeActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Signer, _parts.KnownPeers)));

    private Child Scores(SupervisedMachine machine) =>
        new("scores", MachineProps.Of<ReputationActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Store)));

    private Child Retention(SupervisedMachine machine) =>
        new("retention", MachineProps.Of<RetentionActor>(() => new(
            machine, _parts.Node, _parts.Effects, _parts.Topics, _parts.Store,
            _parts.Outputs.Facts, _parts.Outputs.Holds, _parts.Outputs.ReplayHolds,
            _parts.Connections.Ages, _parts.Consumers, _parts.Replays)));

    private Child OfFeature(SupervisedMachine machine)
    {
        var feature = _parts.FeatureMachines.Single(feature => feature.Id == machine.Id);
        return new(feature.ActorName, feature.CreateProps(machine));
    }

    private Child DeadLetters() => new(
        "dead-letters", ActorProps.Of<DeadLetterListener>(() => new(_parts.Effects.Undeliverable)));

    private sealed record Child(string Name, Props Props);

    /// <summary>The parent of the topics' actors, <c>/user/gossip/topics</c>.</summary>
    private sealed class TopicSupervisor : ReceiveActor
    {
        // The actor of a topic that was just left may still have its name.
        public TopicSupervisor() => Receive<Child>(child =>
            Context.ActorOf(child.Props, Context.Child(child.Name).IsNobody() ? child.Name : null));

        protected override SupervisorStrategy SupervisorStrategy() => RestartStrategy.Always;
    }
}
