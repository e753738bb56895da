using System.Collections.Immutable;

namespace Gossip.Actors.Messaging;

/// <summary>The pipelines through which a node publishes and reads messages.</summary>
internal sealed class MessagePipelines
{
    public MessagePipelines(
        NodeFrame frame, MessageTypes types, IPeerExpectations peers, TopicConditions conditions,
        Func<TopicId, ImmutableArray<Receipt>, int, AcknowledgementException> explainMissingAcks)
    {
        var (node, storage, topics) = (frame.Node, frame.Storage, frame.Topics);
        var (outputs, facts) = (frame.Outputs, frame.Facts);
        Types = types;
        types.WarnThrough(node.Logger);
        Ids = new(node, storage, frame.Watermarks, facts, topics);
        KeyRecovery = new(
            node, storage, frame.Watermarks, facts, topics, frame.Calls, frame.Rollbacks, peers);
        Publisher = new(
            frame.Router, outputs.Calls, outputs.Status, KeyRecovery,
            node.Options.Sizes.PublishesMax, node);
        Budget = new(node.Time, topics, facts, Publisher);
        frame.Problems.AddSource(Budget.FindProblems);
        PeerWait = new(
            node, storage, outputs.ReplicationAcks, frame.Router, frame.Calls, explainMissingAcks);
        var writer = new BatchWriter(types, node.Options.Sizes, node.Clock);
        var repeats = new RepeatFinder(node, Ids, KeyRecovery, Publisher.ThrowIfClosed);
        var schedules = frame.Roles.Of<IScheduleStore>();
        Outgoing = new(writer, new(node.Logger), repeats, Publisher, PeerWait, schedules)
        {
            Order = node.Options.HasSeat ? Publisher.CreateOrder(facts) : null,
        };
        Incoming = new(
            node, storage, topics, frame.Watermarks, facts, Ids, outputs.ReaderWatch, conditions,
            new UnheldEntries(node, frame.Jobs, facts, conditions, frame.Calls));

        if (Ids.Store is { } ids)
        {
            var upkeep = new MessageIdUpkeep(
                node, ids, facts.Members, frame.Connections, outputs.Holds, topics, conditions);
            frame.Lifecycle.OnStart(StartStage.State, stop => upkeep.BeginAsync(frame.Jobs, stop));
        }
    }

    public MessageTypes Types { get; }

    public MessageIdIndex Ids { get; }

    public PublishKeyRecovery KeyRecovery { get; }

    public Publisher Publisher { get; }

    public PublishBudget Budget { get; }

    public PeerWait PeerWait { get; }

    public OutgoingPipeline Outgoing { get; }

    public IncomingPipeline Incoming { get; }
}
