using Akka.Actor;
using Gossip.Actors.Protocol;
using Gossip.Actors.Threading;

namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that serve consumer groups.</summary>
internal sealed class GroupParts
{
    private readonly MachineCalls _calls;
    private readonly CarriedTopics _topics;

    public GroupParts(
        NodeContext node, NodeJobs jobs, StoreAccess storage, DeliveryWatermarks watermarks,
        CarriedTopics topics, TopicAdministration administration, Publisher publisher,
        MachineCalls calls, IncomingPipeline incoming, TopicConditions conditions,
        IPeerExpectations expectations)
    {
        Jobs = jobs;
        Expectations = expectations;
        Reader = new(incoming, watermarks);
        Conditions = conditions;
        CatchUp = new(node, topics, conditions, expectations);
        DeadLetters = new(
            node, jobs, storage, topics, administration, publisher, Reader, watermarks, CatchUp);
        Failing = new(storage, Reader);
        Directory = new(node, jobs, storage.Store, topics, DeadLetters);
        Run = Buckets.HashOf($"{node.Self.Did} {node.Now.UnixMilliseconds}") | 1;
        _calls = calls;
        _topics = topics;
    }

    public NodeJobs Jobs { get; }

    public IPeerExpectations Expectations { get; }

    public GroupTopicReader Reader { get; }

    public TopicConditions Conditions { get; }

    public GroupCatchUp CatchUp { get; }

    public required IPeerFloors Peers { get; init; }

    /// <summary>Null unless the node has a seat in a shared database.</summary>
    public SeatCatchUp? Seats { get; init; }

    /// <inheritdoc cref="GroupCoordinator.Seats"/>
    public Func<SeatList?> ListSeats { get; init; } = () => null;

    public GroupDeadLetters DeadLetters { get; }

    public FailingMessages Failing { get; }

    public GroupDirectory Directory { get; }

    /// <summary>
    /// Takes the place of the coordinator in the viewer of a database, which cannot know workers.
    /// </summary>
    public Func<GroupCall, Task>? StoreDecision { get; set; }

    /// <summary>Lets a viewer tell from the seats whether a group's workers may be running.
    /// </summary>
    public Func<GroupId, CancellationToken, Task<bool>>? MayHaveWorkersAsync { get; set; }

    public bool KnowsWorkers => StoreDecision is null;

    /// <inheritdoc cref="WorkerSettings.Run"/>
    public ulong Run { get; }

    public static GroupParts Build(
        NodeFrame frame, MessagingParts messaging, TopicAdministration administration,
        TopicConditions conditions, IPeerExpectations expectations, IPeerFloors peers,
        OtherSeats? seats)
    {
        var groups = new GroupParts(
            frame.Node, frame.Jobs, frame.Storage, frame.Watermarks, frame.Topics, administration,
            messaging.Publisher, frame.Calls, messaging.Incoming, conditions, expectations)
        {
            Peers = peers,
            Seats = seats?.CatchUp,
            ListSeats = () => seats?.View?.List,
        };
        var (directory, lifecycle) = (groups.Directory, frame.Lifecycle);
        frame.Problems.AddSource(directory.FindProblems);
        frame.Problems.AddSource(directory.FindIsolated);
        frame.Problems.AddNotices(() => directory.All.SelectMany(g => groups.NoticesOf(g.View)));
        frame.Problems.AddSource(() => directory.Workers
            .Select(worker => worker.MissingKeys
                .FindProblem(worker.Id.Name, worker.Topic, seats?.View?.List))
            .OfType<NodeProblem>());
        frame.Roles.Add<ITopicConsumer>(directory);
        lifecycle.OnStop(StopStage.Handlers, stop => directory.LeaveAllAsync(stop.Plan));

        // A member that has just connected gets the progress of the groups before the goodbye.
        lifecycle.OnStop(StopStage.Handover, stop => Task.WhenAny(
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
        return groups;
    }

    /// <summary>The messages that are delivered here, and that a group has not finished.</summary>
    public MessageFrontier WaitingFor(GroupId id, GroupState state) =>
        Reader.Readable(id.Topic).Except(state.Progress);

    public long LagOf(GroupId id, GroupState state) => WaitingFor(id, state).CountEntries();

    public IEnumerable<NodeProblem> NoticesOf(GroupView view) => GroupNotices.Of(
        view, _topics.NameOf(view.Id.Topic),
        isUnattended: KnowsWorkers && view is { State.Exists: true, Workers: [], Hold: null }
            && view.Id.ExpectsDeadLetters && LagOf(view.Id, view.State) > 0);

    /// <summary>Calls the <see cref="GroupCoordinator"/>.</summary>
    /// <exception cref="GossipException">groups-too-many, topic-busy, stopped.</exception>
    public Task<T> CallAsync<T>(Func<CallId, GroupCall> call) => StoreDecision is null
        ? _calls.CallAsync<T>(new MachineId.Groups(), call)
        : DecideAsync<T>(call(default));

    /// <summary>Changes the state of a group, and waits until that is stored.</summary>
    public async Task ChangeAsync(Func<CallId, GroupCall> change, CancellationToken stop)
    {
        await CallAsync<int>(change).WaitAsync(stop).ConfigureAwait(false);
        if (await Directory.FlushAsync().WaitAsync(stop).ConfigureAwait(false) is { } error)
        {
            throw error;
        }
    }

    private async Task<T> DecideAsync<T>(GroupCall call)
    {
        await StoreDecision!(call).ConfigureAwait(false);
        return default!;
    }

    private static async Task SendProgressAsync(NodeFrame frame, NodeStop stop)
    {
        var groups = new MachineId.Groups();
        var actor = frame.Router.ActorOf(groups);
        var (call, answer) = frame.Outputs.Calls.Begin<bool>(groups);
        actor.Tell(new MachineActor.Awaited(new Signal.Stopping(), call), ActorRefs.NoSender);
        await answer.WaitOrAbandonAsync(stop.HandoverDeadline).ConfigureAwait(false);
    }
}
