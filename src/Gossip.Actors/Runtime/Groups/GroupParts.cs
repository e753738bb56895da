using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>The parts of a node that serve consumer groups.</summary>
internal sealed class GroupParts
{
    private readonly MachineCalls _calls;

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
        Directory = new(node, jobs, storage.Store, topics, DeadLetters);
        _calls = calls;
    }

    public NodeJobs Jobs { get; }

    public IPeerExpectations Expectations { get; }

    public GroupTopicReader Reader { get; }

    public TopicConditions Conditions { get; }

    public GroupCatchUp CatchUp { get; }

    public required IPeerFloors Peers { get; init; }

    /// <summary>Null unless the node has a seat in a shared database.</summary>
    public ISeatCatchUp? Seats { get; init; }

    public GroupDeadLetters DeadLetters { get; }

    public GroupDirectory Directory { get; }

    /// <summary>The messages that are delivered here, and that a group has not finished.</summary>
    public MessageFrontier WaitingFor(GroupId id, GroupState state) =>
        Reader.Readable(id.Topic).Except(state.Progress);

    public long LagOf(GroupId id, GroupState state) => WaitingFor(id, state).CountEntries();

    /// <summary>Calls the <see cref="GroupCoordinator"/>.</summary>
    /// <exception cref="GossipException">groups-too-many, topic-busy, stopped.</exception>
    public Task<T> CallAsync<T>(Func<CallId, GroupCall> call) =>
        _calls.CallAsync<T>(new MachineId.Groups(), call);
}
