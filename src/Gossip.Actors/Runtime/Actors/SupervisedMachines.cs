using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The state machines that a node has started, and why any of them does not run.</summary>
internal sealed class SupervisedMachines(SignalRouter router)
{
    private readonly ConcurrentDictionary<MachineId, SupervisedMachine> _machines = new();

    /// <summary>Reasons, for people, why state machines do not run.</summary>
    public IEnumerable<string> Faults =>
        _machines.Values.Select(machine => machine.Fault).OfType<string>();

    /// <summary>The actors of all state machines, in the order of their paths.</summary>
    public ImmutableArray<ActorStatus> All =>
    [
        .. router.All
            .Select(actor => new ActorStatus(
                actor.Actor.Path.ToStringWithoutAddress(), actor.Queue.Count,
                _machines.GetValueOrDefault(actor.Id)?.Fault))
            .OrderBy(actor => actor.Path, StringComparer.Ordinal),
    ];

    /// <summary>Registers a state machine, whose id must be new.</summary>
    public SupervisedMachine Add(MachineId id)
    {
        var machine = new SupervisedMachine(id);
        return _machines.TryAdd(id, machine)
            ? machine
            : throw new InvariantException($"{id} was started twice");
    }
}
