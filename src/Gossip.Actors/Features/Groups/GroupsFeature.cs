using Akka.Actor;

namespace Gossip.Actors.Features.Groups;

/// <summary>
/// Builds consumer groups, and offers their services to the API and to other features. No class of
/// the feature itself uses it.
/// </summary>
internal sealed class GroupsFeature
{
    public GroupsFeature(
        GossipNode api, NodeFrame frame, MessagePipelines messaging,
        TopicAdministration administration, TopicConditions conditions,
        IPeerExpectations expectations, IPeerFloors peers, ISigner signer, ISharedGroups? shared)
    {
        var (node, jobs, storage, topics) = (frame.Node, frame.Jobs, frame.Storage, frame.Topics);
        Reader = new(messaging.Incoming, frame.Watermarks);
        CatchUp = new(node, topics, conditions, expectations);
        DeadLetters = new(
            node, jobs, storage, topics, administration, messaging.Publisher, Reader,
            frame.Watermarks, CatchUp);
        Failing = new(storage, Reader);
        Directory = new(node, jobs, storage.Store, topics, DeadLetters);
        Calls = new(frame.Calls, Directory, frame.Roles.Of<IStoredDecisions>());
        Notices = new(topics, Reader, Calls);
        Resolver = new(storage, topics, api.UseAsync);
        Starter = new(
            node, jobs, messaging.Types, topics, conditions, Directory, Calls, Reader, Resolver);
        Administration = new(node, Directory, Calls, DeadLetters, Failing, CatchUp, peers, shared);
        Pausing = new(node, Directory, Calls);

        frame.Roles.Add<IFeatureMachine>(new GroupMachine(machine => new(
            machine, node, frame.Effects, signer, topics, Directory, Reader, DeadLetters,
            conditions, expectations, shared)));
        frame.Roles.Add<IEvacuationPart>(
            new UnfinishedGroups(node, topics, Directory, Reader, DeadLetters));
        frame.Roles.Add<ITopicConsumer>(Directory);
        frame.Problems.AddSource(Directory.FindProblems);
        frame.Problems.AddSource(Directory.FindIsolated);
        frame.Problems.AddNotices(() => Directory.All.SelectMany(group => Notices.Of(group.View)));
        frame.Problems.AddSource(() => Directory.Workers
            .Select(each => each.MissingKeys.FindProblem(each.Id.Name, each.Topic, shared?.Seats))
            .OfType<NodeProblem>());
        AddStopSteps(frame, Directory);
    }

    public GroupTopicReader Reader { get; }

    public GroupCatchUp CatchUp { get; }

    public GroupDeadLetters DeadLetters { get; }

    public FailingMessages Failing { get; }

    public GroupDirectory Directory { get; }

    public GroupCalls Calls { get; }

    public GroupNotices Notices { get; }

    public GroupResolver Resolver { get; }

    public WorkerStarter Starter { get; }

    public GroupAdministration Administration { get; }

    public GroupPausing Pausing { get; }

    private static void AddStopSteps(NodeFrame frame, GroupDirectory directory)
    {
        var lifecycle = frame.Lifecycle;
        lifecycle.OnStop(StopStage.Handlers, stop => directory.LeaveAllAsync(stop.Plan));

        // A member that has just connected gets the progress of the groups before the goodbye.
        lifecycle.OnStop(StopStage.Evacuation, stop => Task.WhenAny(
            SendProgressAsync(frame, stop).ObserveFailure(), frame.System.WhenTerminated));

        // After the sessions: a worker that has just left relies on this node's acknowledgement.
        lifecycle.OnStop(StopStage.Goodbye, stop => stop.WaitAsync(directory.FlushAsync()));
        lifecycle.OnStop(StopStage.Actors, stop => stop.WaitAsync(directory.WriteLastAsync()));
        lifecycle.OnStop(StopStage.Close, stop =>
        {
            if (string.Join(", ", directory.Handlers.MessageIds) is [_, ..] ids)
            {
                stop.Shortfall = $"and abandoned the handlers of these messages: {ids}";
            }

            return Task.CompletedTask;
        });
    }

    private static async Task SendProgressAsync(NodeFrame frame, NodeStop stop)
    {
        var groups = new MachineId.Groups();
        var actor = frame.Router.ActorOf(groups);
        var (call, answer) = frame.Outputs.Calls.Begin<bool>(groups);
        actor.Tell(new MachineActor.Awaited(new Signal.Stopping(), call), ActorRefs.NoSender);
        await answer.WaitOrAbandonAsync(stop.EvacuationDeadline).ConfigureAwait(false);
    }
}
