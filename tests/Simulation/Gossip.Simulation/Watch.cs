using System.Collections.Immutable;
using Gossip.Actors.Protocol;

namespace Gossip.Simulation;

/// <summary>
/// Is any rule broken? Looks at every signal and effect of every node from outside, by its own
/// books: what each disk committed, what was acknowledged, in which order it was delivered.
/// </summary>
internal sealed partial class Watch(Cluster cluster)
{
    private readonly Dictionary<(int Node, TopicId Topic, LogId Log), DiskLog> _disks = [];
    private readonly Dictionary<int, Order> _orders = [];
    private readonly long _stepsPerSecondMax =
        20_000 + (4_000L * cluster.Shape.Nodes * cluster.Shape.Nodes);

    private long _second;
    private long _steps;

    /// <summary>Every message that a session was told to send.</summary>
    public event Action<SimulatedNode, SimulatedNode, GossipMessage>? Said;

    /// <summary>Every message that a session took from a peer, and for whom.</summary>
    public event Action<SimulatedNode, SimulatedNode, GossipMessage>? Arrived;

    /// <summary>Every effect of every machine, before it is performed.</summary>
    public event Action<SimulatedNode, Effect>? Happened;

    /// <summary>Every commit, with the number of the node whose store has taken it.</summary>
    public event Action<int, TopicCommit>? Stored;

    /// <summary>
    /// Topics whose entries vanish and can be stored again. Their scenario checks their order.
    /// </summary>
    public HashSet<TopicId> MemoryTopics { get; } = [];

    public void Heard(SimulatedNode node, Signal signal)
    {
        Busy(node, signal);
        switch (signal)
        {
            case Signal.Advanced(var topic, var digest):
                IsHeld(node, topic, digest, "the ledger was told");
                break;
            case Signal.AllAdvanced(var topic, var digests):
                digests.Values.ToList().ForEach(row => IsHeld(node, topic, row, "it has loaded"));
                break;
            case Signal.Received(var link, var from, var message, _):
                var sender = node.EndOf(link)?.Other.Node;
                Broken.Unless(
                    node.EndOf(link)?.Other.Did.Equals(from) is not false,
                    $"node {node.Number}: {link} speaks for another");
                if (sender is not null)
                {
                    Arrived?.Invoke(sender, node, message);
                }

                break;
            case Signal.Send(var way, var said):
                Check(node, said);
                if (node.EndOf(way) is { } end)
                {
                    Said?.Invoke(node, end.Other.Node, said);
                }

                break;
        }
    }

    public void Did(SimulatedNode node, Effect effect)
    {
        Happened?.Invoke(node, effect);
        switch (effect)
        {
            case Effect.Acknowledge(var call, var receipts):
                Acknowledge(node, call, receipts);
                break;
            case Effect.Persist(var commit) when cluster.Shape.PushesEarly:
                NoteIfEarlyPushIsAllowed(node, commit);
                break;
            case Effect.ReportRollback when IsNothingDestroyed && TwoFaced.Count == 0:
                _falseRollbacks++;
                break;
            case Effect.Delivered(var topic, var position) when !MemoryTopics.Contains(topic):
                OrderOf(node).Follow(topic, position);
                break;
            case Effect.Tell(Signal.Misbehaved(_, var by, var kind, var evidence))
                when kind != Misconduct.PromiseBroken:
                Broken.Unless(
                    by is not null && Culprits.Contains(by),
                    $"node {node.Number} has proof of {kind} where all are honest: {evidence}");
                break;
            case Effect.RaiseEvent(NodeEvent.PeerJudged(var did, var level, var why))
                when level != ReputationLevel.Good:
                Broken.Unless(
                    Culprits.Contains(did),
                    $"node {node.Number} holds an honest peer {level}: {why}");
                break;
            case Effect.ServePull { Wants: var wants } when wants.Sum(w => w.Entries.Slots)
                >= node.Options.Sizes.PageEntriesMax:
                cluster.Sometimes.Reach(Rarity.BacklogOfPages);
                break;
        }
    }

    /// <summary>Whom it is no error to mistrust; nobody else may ever be.</summary>
    public HashSet<Did> Culprits { get; } = [];

    /// <summary>Every entry that this node ever delivered of a topic, in its order.</summary>
    public IReadOnlyList<Entry> History(SimulatedNode node, TopicId topic) =>
        OrderOf(node).Of(topic);

    /// <summary>
    /// The very slot holds another id here: what an author saw there will never count.
    /// </summary>
    internal bool HoldsAnother(int node, TopicId topic, CausalDependency dependency) =>
        DiskOf(node, topic, dependency.Log).IdAt(dependency.Seq) is { } id
        && id.Hash.Prefix != dependency.IdPrefix;

    /// <summary>The node's present disk has committed the entry; it may be trimmed now.</summary>
    internal bool HasHeld(int node, Entry entry) =>
        DiskOf(node, entry.SignedHeader.Topic, entry.Header.Log) is var disk
        && (disk.Holds(entry.Dot, entry.Id) || disk.Policies.Contains(entry.Id));

    /// <summary>The policy has revoked the slot here, even if that has become void since.</summary>
    internal bool WasRevoked(int node, TopicId topic, Dot dot) =>
        DiskOf(node, topic, dot.Log).PolicyEndMin <= dot.Seq;

    /// <summary>Nobody could serve it when this node went on.</summary>
    internal bool WasLost(int node, TopicId topic, Dot dot) =>
        DiskOf(node, topic, dot.Log).EverLost.Contains(dot.Seq);

    /// <summary>An operator has told this node not to wait for the slot.</summary>
    internal bool WasSkipped(int node, TopicId topic, Dot dot) =>
        DiskOf(node, topic, dot.Log).Skipped.Contains(dot.Seq);

    /// <summary>More steps than this in one virtual second are a loop without end.</summary>
    private void Busy(SimulatedNode node, Signal signal)
    {
        var second = (long)cluster.Time.Now.TotalSeconds;
        _steps = second == _second ? _steps + 1 : 0;
        _second = second;
        if (_steps >= _stepsPerSecondMax)
        {
            throw new BrokenException($"node {node.Number} finds no end: {signal}");
        }
    }

    private Order OrderOf(SimulatedNode node)
    {
        if (!_orders.TryGetValue(node.Number, out var order))
        {
            _orders[node.Number] = order = new(node, this);
        }

        return order;
    }

    private void Check(SimulatedNode node, GossipMessage message)
    {
        switch (message)
        {
            case GossipMessage.Announcement(_, var entries, _):
                // A relay passes them on before it has stored them; their author only does if
                // their publishes allow it.
                Broken.Unless(
                    entries.All(e => _authored.Contains(e.Id) || TryPushEarly(node, e)),
                    $"node {node.Number} pushed an entry before its author's commit");
                break;
            case GossipMessage.PullResponse(var topic, _, var entries, _, _):
                AreHeld(node, topic, entries);
                break;
            case GossipMessage.Heads(var topic, var rows):
                AreHeld(node, topic, rows, "heads told");
                break;
            case GossipMessage.AntiEntropy step:
                foreach (var digest in step.Topics)
                {
                    AreHeld(node, digest.Topic, digest.Rows, "a digest told");
                }

                break;
        }
    }

    private void AreHeld(SimulatedNode node, TopicId topic, ImmutableArray<Entry> entries)
    {
        foreach (var entry in entries)
        {
            var disk = DiskOf(node.Number, topic, entry.Header.Log);

            // Policy past the end of its log has no slot here: it is relayed as announcements are.
            var isRelayed = (entry.Header.IsPolicy || entry.Header.Statement is not null)
                && _authored.Contains(entry.Id);
            if (!disk.Holds(entry.Dot, entry.Id) && !disk.Policies.Contains(entry.Id) && !isRelayed)
            {
                throw new BrokenException(
                    $"node {node.Number} sent {entry.Dot} before its commit");
            }
        }
    }

    private void AreHeld(
        SimulatedNode node, TopicId topic, ImmutableArray<LogDigest> rows, string where)
    {
        foreach (var digest in rows)
        {
            IsHeld(node, topic, digest, where);
        }
    }

    private void IsHeld(SimulatedNode node, TopicId topic, LogDigest digest, string where)
    {
        var disk = DiskOf(node.Number, topic, digest.Log);
        if (disk.WasTold(digest))
        {
            return;
        }

        if (!digest.Holdings.Held.Except(disk.Slots).IsEmpty)
        {
            throw new BrokenException(
                $"node {node.Number}: {where} {digest.Log} {digest.Holdings}, "
                + $"committed {disk.Slots}");
        }

        Broken.Unless(
            digest.Holdings.Head < digest.Holdings.Floor
                || disk.IdAt(digest.Holdings.Head)?.Hash.Prefix == digest.HeadIdPrefix,
            $"node {node.Number}: {where} another head than is committed");
        disk.Tell(digest);
    }

    private DiskLog DiskOf(int node, TopicId topic, LogId log)
    {
        if (!_disks.TryGetValue((node, topic, log), out var disk))
        {
            _disks[(node, topic, log)] = disk = new();
        }

        return disk;
    }

    /// <summary>What one disk committed of one log.</summary>
    private sealed class DiskLog
    {
        private readonly Dictionary<long, EntryId> _ids = [];
        private LogDigest? _told;

        public IntervalSet Slots { get; private set; } = IntervalSet.Empty;

        /// <summary>Policy entries and key rotations: they are kept even without a slot.</summary>
        public HashSet<EntryId> Policies { get; } = [];

        /// <summary>The lowest end that the policy ever gave it; an end can rise again.</summary>
        public long PolicyEndMin { get; set; } = long.MaxValue;

        public IntervalSet Skipped { get; set; } = IntervalSet.Empty;

        public IntervalSet EverLost { get; set; } = IntervalSet.Empty;

        /// <summary>The highest there ever was: below it, what was held was forgotten.</summary>
        public long FloorMax { get; set; } = 1;

        /// <summary>The slot from which it is closed, as last committed.</summary>
        public long? ClosedAt { get; set; }

        public EntryId? IdAt(long seq) => _ids.TryGetValue(seq, out var id) ? id : null;

        public bool Holds(Dot dot, EntryId id) => IdAt(dot.Seq) == id;

        public void Add(long seq, EntryId id)
        {
            _ids[seq] = id;
            Slots = Slots.Add(new(seq, seq));
        }

        /// <summary>This very row was checked before: nothing that is held is ever lost.</summary>
        public bool WasTold(LogDigest digest) => ReferenceEquals(_told, digest);

        public void Tell(LogDigest digest) => _told = digest;
    }
}
