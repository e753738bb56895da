using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>
/// The parent of a node's actors, <c>/user/gossip</c>: starts one for each state machine, topics
/// below <c>topics</c>, and restarts those that fail. Below <c>sessions</c> are the sessions with
/// peers, which are not restarted.
/// </summary>
internal sealed class NodeSupervisor : ReceiveActor
{
    public const string Name = "gossip";

    public NodeSupervisor(EffectRunner node)
    {
        var topics = Context.ActorOf(Props.Create(() => new Topics(node)), "topics");
        var sessions = Context.ActorOf(
            Props.Create(() => new SessionSupervisor(node)), SessionSupervisor.Name);
        Context.ActorOf(Props.Create(() => new DeadLetterListener(node)), "dead-letters");
        Receive<SupervisedMachine>(machine => machine.Id is MachineId.Topic, topics.Forward);
        Receive<SupervisedMachine>(machine => Start(machine, node));
        Receive<SessionSupervisor.Open>(sessions.Forward);
    }

    protected override SupervisorStrategy SupervisorStrategy() => Restart;

    /// <summary>Restarts failed actors; the node itself logs failures and retries.</summary>
    private static OneForOneStrategy Restart => new(
        maxNrOfRetries: -1,
        withinTimeMilliseconds: Timeout.Infinite,
        localOnlyDecider: _ => Directive.Restart,
        loggingEnabled: false);

    private static void Start(SupervisedMachine machine, EffectRunner node) =>
        Context.ActorOf(RestartingActor.Of(machine, node), machine.Name);

    private sealed class Topics : ReceiveActor
    {
        public Topics(EffectRunner node) =>
            Receive<SupervisedMachine>(machine => Start(machine, node));

        protected override SupervisorStrategy SupervisorStrategy() => Restart;
    }
}
