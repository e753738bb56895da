using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Machines;

/// <summary>The state machines that a node has started, and why any of them does not run.</summary>
internal sealed class SupervisedMachines(SignalRouter router)
{
    private readonly ConcurrentDictionary<MachineId, SupervisedMachine> _machines = new();

    /// <summary>The last generations of state machines that were removed.</summary>
    private readonly ConcurrentDictionary<MachineId, long> _removed = new();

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

    /// <summary>Returns the reason if an outage keeps a state machine from running.</summary>
    public string? FindOutage() => _machines.Select(each => each.Value).FirstOrDefault(
        machine => machine.Fault is not null && OutageLog.IsCause(machine.LastFault))?.Fault;

    /// <summary>Registers a state machine, whose id must be new.</summary>
    public SupervisedMachine Add(MachineId id)
    {
        var machine = new SupervisedMachine(id);
        if (_removed.TryRemove(id, out var generation))
        {
            // Nobody has seen how the last commit of the stopped actor ended.
            (machine.Generation, machine.HasUncertainCommit) = (generation, true);
        }

        return _machines.TryAdd(id, machine)
            ? machine
            : throw new InvariantException($"{id} was started twice");
    }

    /// <summary>
    /// Forgets a state machine whose actor has stopped. Returns a generation above all of its own,
    /// and below those of a later one with the same id.
    /// </summary>
    public long Remove(MachineId id)
    {
        router.Remove(id);
        return _removed[id] = _machines.TryRemove(id, out var machine)
            ? machine.Generation + 1
            : throw new InvariantException($"{id} was not started");
    }
}
