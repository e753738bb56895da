using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// An immutable set of a topic's messages that means the same on every node: for each log, ranges
/// of (seq, index). What a reader has seen is normally one range for each log. A consumer group
/// works through its buckets at different speeds, so a range may hold for some buckets only.
/// </summary>
internal sealed class MessageFrontier : IEquatable<MessageFrontier>
{
    public static readonly MessageFrontier Empty = new([]);

    private readonly LogTree? _tree;

    /// <param name="logs">In the order of their keys, and none without steps.</param>
    internal MessageFrontier(ImmutableArray<LogFrontier> logs) => _tree = LogTree.Of(logs.AsSpan());

    private MessageFrontier(LogTree tree) => _tree = tree;

    /// <summary>In the order of their keys.</summary>
    public IEnumerable<LogFrontier> Logs => _tree?.Logs ?? [];

    public int LogCount => _tree?.LogCount ?? 0;

    public bool IsEmpty => _tree is null;

    /// <summary>A measure of the memory that the set takes.</summary>
    public int StepCount => _tree?.StepCount ?? 0;

    public IEnumerable<MessageRange> Ranges => Logs.SelectMany(log => log.Ranges);

    /// <summary>The buckets that occur in any range.</summary>
    public ulong Buckets => Ranges.Aggregate(0UL, (all, range) => all | range.Buckets);

    /// <summary>The union of ranges, which may overlap or be empty.</summary>
    public static MessageFrontier Of(params IEnumerable<MessageRange> ranges)
    {
        var sorted = ranges.Where(r => r.From < r.To && r.Buckets != 0).ToList();
        sorted.Sort(static (one, other) => one.Log.CompareTo(other.Log));
        var logs = ImmutableArray.CreateBuilder<LogFrontier>();
        for (int first = 0, next = 1; first < sorted.Count; next++)
        {
            if (next == sorted.Count || sorted[next].Log != sorted[first].Log)
            {
                logs.Add(LogFrontier.Of(CollectionsMarshal.AsSpan(sorted)[first..next]));
                first = next;
            }
        }

        return logs.Count == 0 ? Empty : new(logs.DrainToImmutable());
    }

    /// <summary>Returns a set that only serves to name logs, as for <see cref="InLogsOf"/>.
    /// </summary>
    public static MessageFrontier OfLogs(IEnumerable<LogKey> logs) =>
        Of(logs.Select(log => MessageRange.Of(log, new SeqRange(1, 1))));

    public LogFrontier? Find(LogKey log) => _tree?.Find(log);

    /// <summary>Whether the set has this place for all of the given buckets.</summary>
    public bool Contains(LogKey log, MessageSlot slot, ulong buckets = MessageRange.AllBuckets) =>
        Find(log) is { } found && (found.BucketsAt(slot) & buckets) == buckets;

    public MessageFrontier Add(MessageRange range) => Union(Of(range));

    /// <summary>Returns this very object if the other set adds nothing.</summary>
    public MessageFrontier Union(MessageFrontier other) => Merge(other, new(
        KeepsOwn: true, KeepsOther: true, KeepsEqual: true,
        static (own, other) => own.Combine(other.Steps, static (a, b) => a | b)));

    public MessageFrontier Except(MessageFrontier other) => Merge(other, new(
        KeepsOwn: true, KeepsOther: false, KeepsEqual: false,
        static (own, other) => own.Combine(other.Steps, static (a, b) => a & ~b)));

    public MessageFrontier Intersect(MessageFrontier other) => Merge(other, new(
        KeepsOwn: false, KeepsOther: false, KeepsEqual: true,
        static (own, other) => own.Combine(other.Steps, static (a, b) => a & b)));

    /// <summary>The places that come after all that the other set has of their log.</summary>
    public MessageFrontier Beyond(MessageFrontier other) => Merge(other, new(
        KeepsOwn: true, KeepsOther: false, KeepsEqual: false,
        static (own, other) => own.Combine(
            [new(new(1, 0), MessageRange.AllBuckets), other.Steps[^1]], static (a, b) => a & ~b)));

    /// <summary>Returns all that this set has of the logs that occur in the other.</summary>
    public MessageFrontier InLogsOf(MessageFrontier other) => Merge(other, new(
        KeepsOwn: false, KeepsOther: false, KeepsEqual: true, static (own, _) => own));

    public MessageFrontier WithoutLogsOf(MessageFrontier other) => Merge(other, new(
        KeepsOwn: true, KeepsOther: false, KeepsEqual: false, static (own, _) => new(own.Log, [])));

    /// <summary>Returns a set that names exactly the logs in which two sets differ.</summary>
    public MessageFrontier LogsThatDifferFrom(MessageFrontier other) => Merge(other, new(
        KeepsOwn: true, KeepsOther: true, KeepsEqual: false, static (own, _) => own));

    /// <summary>
    /// Returns an equal set that uses the memory of another where they agree, which makes later
    /// operations on the two cheap.
    /// </summary>
    public MessageFrontier SharedWith(MessageFrontier model) => model.Merge(this, new(
        KeepsOwn: false, KeepsOther: true, KeepsEqual: true, static (_, own) => own));

    /// <summary>Counts the entries of which the set has at least a part.</summary>
    public long CountEntries() => long.CreateSaturating(Logs.Aggregate(
        Int128.Zero, (sum, log) => sum + IntervalSet.Of(log.Ranges.Select(r => r.Entries)).Slots));

    public bool Equals(MessageFrontier? other) =>
        other is not null && LogTree.AreEqual(_tree, other._tree);

    public override bool Equals(object? obj) => Equals(obj as MessageFrontier);

    public override int GetHashCode() => LogCount;

    public override string ToString() => string.Join(
        ", ", Ranges.Select(r => $"{r.Log} {r.From} to {r.To} in {r.Buckets:x}"));

    private MessageFrontier Merge(MessageFrontier other, LogTree.Rule rule)
    {
        var tree = LogTree.Merge(_tree, other._tree, rule);
        return tree == _tree ? this
            : tree == other._tree ? other
            : tree is null ? Empty
            : new(tree);
    }
}
