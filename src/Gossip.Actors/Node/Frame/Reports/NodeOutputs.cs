using System.Collections.Immutable;

namespace Gossip.Actors.Node.Frame.Reports;

/// <summary>
/// The receivers of the state machines' results, none of which can delay a state machine. Only the
/// classes that build the node or distribute the results use this class. Give any other class the
/// receivers that it needs.
/// </summary>
internal sealed class NodeOutputs
{
    public NodeOutputs(NodeContext node, IReadOnlyList<ISiblings>? siblings = null)
    {
        var (options, time) = (node.Options, node.Time);
        Facts = new(siblings) { Members = new() { ReadClockAdvance = () => node.Clock.Advance } };
        Holds = new(Facts);
        Foreign = new(node.Self.Did, node.Now.UnixMilliseconds);
        (Readers, ReplicationAcks, Faults) = (new(time), new(options, time), new(time));
        ReplayHolds = new(time) { Logger = node.Logger };
        Disk = options.DataDirectory is { } directory ? new(directory, time) : null;
        PeerProblems = new(options.Times, time);
        ReaderWatch = new(Watermarks, time);
        History = new(options.Sizes.TracesMax);
        Events = new(options.Sizes.EventsMax, () => Status.Exceed(LimitKind.Events, 1));
    }

    /// <summary>What the node bases decisions on.</summary>
    public NodeFacts Facts { get; }

    /// <summary>What status commands show.</summary>
    public NodeReadModel Status { get; } = new();

    /// <summary>Who sent which entries of late, and which were refused.</summary>
    public EntryHistory History { get; }

    public PeerHistory PeerHistory { get; } = new();

    /// <summary>Why connections with peers have failed lately.</summary>
    public PeerProblems PeerProblems { get; }

    /// <summary>Why topics cannot store.</summary>
    public TopicFaults Faults { get; }

    /// <summary>Calls that wait for an answer.</summary>
    public PendingCalls Calls { get; } = new();

    /// <summary>Readable positions, for readers that wait for entries.</summary>
    public DeliveryWatermarks Watermarks { get; } = new();

    /// <summary>Readers of named subscriptions.</summary>
    public SubscriptionReaders Readers { get; }

    /// <summary>The progress of all running readers.</summary>
    public ReaderWatch ReaderWatch { get; }

    public ErasureWatchers Erasures { get; } = new();

    public RetentionHolds Holds { get; }

    public ReplayHolds ReplayHolds { get; }

    /// <summary>Null without a data directory.</summary>
    public DiskSpace? Disk { get; }

    public RunningPurges Purges { get; } = new();

    /// <summary>Publishes that wait for peers.</summary>
    public ReplicationAcks ReplicationAcks { get; }

    /// <summary>Entries that another process writes under this node's key.</summary>
    public DuplicateIdentityWrites Foreign { get; }

    /// <summary>Occurs with the result of each comparison that this node began.</summary>
    public event Action<SyncResult>? Synchronized;

    /// <summary>Occurs with the entries that a commit delivered, and the time.</summary>
    public event Action<ImmutableArray<DeliveryPosition>, long>? Delivered;

    /// <summary>Watchers of events.</summary>
    public EventStreams Events { get; }

    public void NoteComparison(SyncResult result) => Synchronized?.Invoke(result);

    public void NoteDelivery(ImmutableArray<DeliveryPosition> entries, NodeContext node) =>
        Delivered?.Invoke(entries, node.Now.UnixMilliseconds);

    /// <summary>Takes the report of a state machine, for decisions and for display.</summary>
    public void Show(StatusView view)
    {
        Facts.Note(view);
        Status.Show(view);
    }

    /// <summary>Ends all waits with an error, because the node has stopped.</summary>
    public void Dismiss()
    {
        Calls.Close(CallErrors.Stopped);
        Watermarks.Stop();
        ReplicationAcks.Stop();
        Events.Stop();
    }
}
