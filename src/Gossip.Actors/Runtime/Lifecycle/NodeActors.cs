using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Starts and stops a node's Akka actors, and reports those that do not run.</summary>
internal sealed class NodeActors(
    ActorSystem system, EffectRunner effectRunner, TimeSpan stopTimeout)
{
    private readonly ConcurrentDictionary<MachineId, SupervisedMachine> _machines = new();

    public IActorRef Supervisor { get; } = system.ActorOf(
        Props.Create(() => new NodeSupervisor(effectRunner)), NodeSupervisor.Name);

    /// <summary>Reasons, for people, why state machines do not run.</summary>
    public IEnumerable<string> Faults =>
        _machines.Values.Select(machine => machine.Fault).OfType<string>();

    /// <summary>All actors, in the order of their paths.</summary>
    public ImmutableArray<ActorStatus> All =>
    [
        .. effectRunner.Router.All
            .Select(actor => new ActorStatus(
                actor.Actor.Path.ToStringWithoutAddress(), actor.Queue.Count,
                _machines.GetValueOrDefault(actor.Id)?.Fault))
            .OrderBy(actor => actor.Path, StringComparer.Ordinal),
    ];

    /// <summary>
    /// Starts an actor. Completes when its first generation runs, or fails with the reason.
    /// </summary>
    /// <param name="id">Id of the state machine; must be unique.</param>
    /// <param name="name">Name of the actor, in its path.</param>
    /// <param name="create">
    /// Creates the state machine of a generation, given the error that ended the previous one.
    /// </param>
    public Task StartAsync(
        MachineId id, string name, Func<long, Exception?, Task<IStateMachine>> create)
    {
        var machine = new SupervisedMachine(id, name, create);
        if (!_machines.TryAdd(id, machine))
        {
            throw new InvariantException($"{id} was started twice");
        }

        Supervisor.Tell(machine);
        return machine.Started.Task;
    }

    public void Open(SessionSupervisor.Open session) => Supervisor.Tell(session);

    /// <summary>Stops every actor immediately, and waits for it.</summary>
    public async Task StopAsync() =>
        await Supervisor.GracefulStop(stopTimeout).ConfigureAwait(false);
}
