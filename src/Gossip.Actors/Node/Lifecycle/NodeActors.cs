using Akka.Actor;

namespace Gossip.Actors.Node.Lifecycle;

/// <summary>Starts the supervisor, has it start its children in order, and stops it.</summary>
internal sealed class NodeActors
{
    private readonly ActorParts _parts;
    private readonly SupervisedMachines _machines;

    public NodeActors(ActorSystem system, SupervisedMachines machines, ActorParts parts)
    {
        (_parts, _machines) = (parts, machines);
        Supervisor =
            system.ActorOf(ActorProps.Of<NodeSupervisor>(() => new(parts)), ActorPaths.Node);

        // It is set afterwards, because the supervisor is created after the parts that have jobs.
        parts.Jobs.RunBelow(Supervisor);
        var repair = new ReadRepair(parts.Node, parts.Damaged, parts.Store, parts.Effects.Router);
        parts.Jobs.Start(
            new("read-repair", "The node cannot repair damaged entries", repair.RunAsync)
            {
                RetryDelay = parts.Node.Options.Times.ActorRetry,
            });
    }

    public IActorRef Supervisor { get; }

    public void AddTo(NodeLifecycle lifecycle)
    {
        lifecycle.OnStart(StartStage.Actors, _ => StartMachinesAsync());

        // It is the last, because it dials: peers that answer find every topic here.
        lifecycle.OnStart(StartStage.Topics, _ => StartAsync(new MachineId.PeerBook()));
        lifecycle.OnStart(
            StartStage.Topics, () => { _parts.Outputs.Facts.HasOpenedStoredTopics = true; });
        lifecycle.OnStop(StopStage.Goodbye, EndSessionsAsync);
        lifecycle.OnStop(
            StopStage.Actors,
            stop => stop.WaitForActorsAsync(Supervisor.GracefulStop(stop.Plan.Total)));
    }

    /// <summary>Starts the actor of a topic that is listed in <see cref="CarriedTopics"/>.
    /// </summary>
    public Task StartTopicAsync(TopicId topic) => StartAsync(new MachineId.Topic(topic));

    private async Task StartMachinesAsync()
    {
        // First, so that the others know from their start which peers are barred.
        await StartAsync(new MachineId.Reputation()).ConfigureAwait(false);
        await StartAsync(new MachineId.VersionVectors()).ConfigureAwait(false);
        await StartAsync(new MachineId.AntiEntropy()).ConfigureAwait(false);
        if (!StoreFeatures.Of(_parts.Store).IsReadOnly)
        {
            await StartAsync(new MachineId.Retention()).ConfigureAwait(false);
        }

        foreach (var feature in _parts.FeatureMachines)
        {
            await StartAsync(feature.Id).ConfigureAwait(false);
        }

        if (_parts.Node.Options.Discovery.Exchange)
        {
            await StartAsync(new MachineId.PeerExchange()).ConfigureAwait(false);
        }
    }

    private Task EndSessionsAsync(NodeStop stop)
    {
        _parts.Effects.Router.TellSessions(new Signal.Stopping());
        return stop.WaitAsync(_parts.Connections.DrainAsync());
    }

    /// <summary>Completes when the first generation runs, or fails with the reason.</summary>
    private async Task StartAsync(MachineId id)
    {
        var machine = _machines.Add(id);
        machine.StartsAfterOutage = _parts.Outputs.Facts.HasOpenedStoredTopics;

        // An actor that is stopped while it starts never reports a result.
        using var stopping = _parts.Node.Stopping.Register(
            () => machine.Started.TrySetException(CallErrors.Stopped));
        Supervisor.Tell(machine);
        await machine.Started.Task.ConfigureAwait(false);
    }
}
