using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;

namespace Gossip.Actors.Runtime;

/// <summary>Starts the supervisor, has it start its children in order, and stops it.</summary>
internal sealed class NodeActors(ActorSystem system, ActorParts parts, SupervisedMachines machines)
{
    public IActorRef Supervisor { get; } = StartSupervisor(system, parts);

    /// <summary>Completes when the actor system has ended, which may be before the node stops.
    /// </summary>
    public Task Ended => system.WhenTerminated;

    /// <summary>False for a node that must delete nothing.</summary>
    public bool HasRetention { get; init; } = true;

    /// <summary>Starts all state machines; fails with the reason if one cannot start.</summary>
    /// <param name="startTopics">Calls <see cref="StartTopicAsync"/> for each topic.</param>
    public async Task StartAsync(Func<Task> startTopics)
    {
        // First, so that the others know from their start which peers are barred.
        await StartAsync(new MachineId.Reputation()).ConfigureAwait(false);
        await StartAsync(new MachineId.VersionVectors()).ConfigureAwait(false);
        await StartAsync(new MachineId.AntiEntropy()).ConfigureAwait(false);
        if (HasRetention)
        {
            await StartAsync(new MachineId.Retention()).ConfigureAwait(false);
        }

        await StartAsync(new MachineId.Groups()).ConfigureAwait(false);
        if (parts.Node.Options.Discovery.Exchange)
        {
            await StartAsync(new MachineId.PeerExchange()).ConfigureAwait(false);
        }

        await startTopics().ConfigureAwait(false);

        // Last, because it dials: peers that answer find every topic here.
        await StartAsync(new MachineId.PeerBook()).ConfigureAwait(false);
    }

    /// <summary>Starts the actor of a topic that is listed in <see cref="CarriedTopics"/>.
    /// </summary>
    public Task StartTopicAsync(TopicId topic) => StartAsync(new MachineId.Topic(topic));

    /// <summary>Stops every actor immediately, and waits for it.</summary>
    public Task StopAsync(TimeSpan timeout) => Supervisor.GracefulStop(timeout);

    private static IActorRef StartSupervisor(ActorSystem system, ActorParts parts)
    {
        var supervisor =
            system.ActorOf(ActorProps.Of<NodeSupervisor>(() => new(parts)), ActorPaths.Node);
        parts.Jobs.RunBelow(supervisor);
        return supervisor;
    }

    /// <summary>Completes when the first generation runs, or fails with the reason.</summary>
    private async Task StartAsync(MachineId id)
    {
        var machine = machines.Add(id);

        // An actor that is stopped while it starts never reports a result.
        using var stopping = parts.Node.Stopping.Register(
            () => machine.Started.TrySetException(CallErrors.Stopped));
        Supervisor.Tell(machine);
        await machine.Started.Task.ConfigureAwait(false);
    }
}
