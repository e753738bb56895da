using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Gossip.Actors.Protocol;

/// <summary>
/// An immutable set of a topic's messages that means the same on every node: for each log, ranges
/// of (seq, index). What a reader has seen is normally one range for each log. A consumer group
/// works through its buckets at different speeds, so a range may hold for some buckets only.
/// </summary>
internal sealed class MessageFrontier : IEquatable<MessageFrontier>
{
    public static readonly MessageFrontier Empty = new([]);

    /// <param name="logs">In the order of their keys, and none without steps.</param>
    internal MessageFrontier(ImmutableArray<LogFrontier> logs) => Logs = logs;

    public ImmutableArray<LogFrontier> Logs { get; }

    public bool IsEmpty => Logs.IsEmpty;

    /// <summary>A measure of the memory that the set takes.</summary>
    public int StepCount => Logs.Sum(log => log.Steps.Length);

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

    /// <summary>Whether the set has this place for all of the given buckets.</summary>
    public bool Contains(LogKey log, MessageSlot slot, ulong buckets = MessageRange.AllBuckets)
    {
        var (low, high) = (0, Logs.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = Logs[middle].Log.CompareTo(log);
            if (order == 0)
            {
                return (Logs[middle].BucketsAt(slot) & buckets) == buckets;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle);
        }

        return false;
    }

    public MessageFrontier Add(MessageRange range) => Union(Of(range));

    /// <summary>Returns this very object if the other set adds nothing.</summary>
    public MessageFrontier Union(MessageFrontier other) =>
        other.IsEmpty ? this : IsEmpty ? other : Combine(other, static (a, b) => a | b);

    public MessageFrontier Except(MessageFrontier other) =>
        IsEmpty || other.IsEmpty ? this : Combine(other, static (a, b) => a & ~b);

    public MessageFrontier Intersect(MessageFrontier other) =>
        IsEmpty || other.IsEmpty ? Empty : Combine(other, static (a, b) => a & b);

    /// <summary>The places that come after all that the other set has of their log.</summary>
    public MessageFrontier Beyond(MessageFrontier other) => IsEmpty
        ? this
        : Except(Of(other.Logs.Select(l => new MessageRange(l.Log, new(1, 0), l.Steps[^1].From))));

    /// <summary>Counts the entries of which the set has at least a part.</summary>
    public long CountEntries() => long.CreateSaturating(Logs.Aggregate(
        Int128.Zero, (sum, log) => sum + IntervalSet.Of(log.Ranges.Select(r => r.Entries)).Slots));

    public bool Equals(MessageFrontier? other) =>
        other is not null && Logs.AsSpan().SequenceEqual(other.Logs.AsSpan());

    public override bool Equals(object? obj) => Equals(obj as MessageFrontier);

    public override int GetHashCode() => Logs.Length;

    public override string ToString() => string.Join(
        ", ", Ranges.Select(r => $"{r.Log} {r.From} to {r.To} in {r.Buckets:x}"));

    private MessageFrontier Combine(MessageFrontier other, Func<ulong, ulong, ulong> combine)
    {
        var logs = ImmutableArray.CreateBuilder<LogFrontier>(Logs.Length);
        var (i, k, isChanged) = (0, 0, false);
        while (i < Logs.Length || k < other.Logs.Length)
        {
            var order = i == Logs.Length ? 1
                : k == other.Logs.Length ? -1
                : Logs[i].Log.CompareTo(other.Logs[k].Log);
            var own = order <= 0 ? Logs[i++] : new(other.Logs[k].Log, []);
            var log = own.Combine(order >= 0 ? other.Logs[k++].Steps : [], combine);
            isChanged |= log.Steps != own.Steps;
            if (!log.Steps.IsEmpty)
            {
                logs.Add(log);
            }
        }

        return isChanged ? new(logs.DrainToImmutable()) : this;
    }
}
