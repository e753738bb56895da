using Gossip.Actors.Delayed;
using Gossip.Actors.Entities.Runtime;
using Gossip.Actors.Packages;
using Gossip.Actors.Requests;
using Gossip.Actors.Runtime;

namespace Gossip.Actors;

/// <summary>
/// Continues the list of <see cref="NodeCore"/> with the parts that are built on the public API.
/// </summary>
internal sealed class NodeServices
{
    public NodeServices(GossipNode node, NodeCore core)
    {
        var (frame, topics) = (core.Frame, core.Administration.Topics);
        SeatRetention.AddTo(
            frame, core.Seats, core.TopicActors, core.Latest, core.Groups.Directory,
            core.Removal.Checks);
        Groups = new(node, frame.Node, frame.Storage, frame.Topics, core.Groups);
        Delayed = new(node, frame, core.Gates, topics, core.Messaging);
        var eraser = new MessageEraser(
            frame, core.Messaging.Publisher, core.Latest, core.Seats?.Deletion);
        Erasing = new(frame, eraser, core.TopicActors, Delayed, core.Groups, core.Seats?.CatchUp);
        Requests = new(node, frame, core.Fleet.Roster, topics, core.Messaging.Publisher);
        Checkpoints = new(node);
        frame.StartJobAt(StartStage.Intake, Checkpoints.Job);
        EntityFaults = new(topic => frame.Topics.Find(topic) is not null);
        frame.Problems.AddSource(EntityFaults.FindProblems);
        Mqtt = new(node);
        Idle = new(node, frame.Watermarks, frame.Calls);
        Idle.AddStart(Task.WhenAll(core.Setup.Parts.ConsumerStarts), IdleWait.ConsumersNotStarted);

        // A collector can read the instruments at once, so they exist only while the node runs.
        frame.Lifecycle.OnStart(StartStage.Intake, () =>
        {
            Meter = new(
                node, core.Status.Node.CounterNames, frame.Outputs, frame.Storage.Store, node.Time);
            frame.Lifecycle.OnStop(StopStage.Intake, Meter.Dispose);
            var groupMeter = new ConsumerGroupMeter(node, Meter.Series);
            frame.Lifecycle.OnStop(StopStage.Intake, groupMeter.Dispose);
            Requests.Counters.AddTo(Meter.Meter);
        });
    }

    public ConsumerGroups Groups { get; }

    public DelayedMessages Delayed { get; }

    public Erasing Erasing { get; }

    public RequestService Requests { get; }

    public CheckpointKeeper Checkpoints { get; }

    public EntityFaults EntityFaults { get; }

    public MqttHooks Mqtt { get; }

    public IdleWait Idle { get; }

    /// <summary>Null until the node has started.</summary>
    public GossipMeter? Meter { get; private set; }
}
